"""The commands that compare costs with AWS."""

from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Number, Option
lazy from freehold.cost import comparison, prices

COMMANDS = Panel(OPERATE)


@COMMANDS.command(
    "cost",
    params=[
        Option(
            ["--requests"],
            type=Number(0, above=True),
            default=500,
            show_default=True,
            example="500",
            help="Requests per second, on average.",
        ),
        Option(
            ["--orders"],
            type=Number(0, 1),
            default=0.1,
            show_default=True,
            example="0.1",
            help="Share of the requests that are orders, from 0 to 1.",
        ),
        Option(
            ["--answer-kb"], type=Number(0), default=1, show_default=True, example="1", help="Size of a response in KB."
        ),
        INVENTORY,
    ],
)
def _cost(inventory: str, requests: float, orders: float, answer_kb: float) -> None:
    """Compare monthly costs: the inventory on EC2, and managed services of AWS. Uses the prices of its region."""
    comparison.show(inventory, comparison.Load(requests, orders, answer_kb))


@COMMANDS.command(
    "prices",
    works_on="",
    params=[
        # Without a default, the command also works outside a project.
        Option(
            ["--inventory"],
            type=INVENTORY.type,
            default=None,
            example="production",
            help="Inventory whose `fleet_aws_region` to download. Without one, the region is us-east-1.",
        ),
    ],
)
def _prices(inventory: str | None) -> int:
    """Download the prices of an inventory's region from the AWS price list. They are stored in the cache folder."""
    region = prices.region_of(inventory) if inventory else prices.DEFAULT_REGION
    return 0 if prices.refresh(region) else 1
