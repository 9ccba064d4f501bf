"""The inventories that have a snapshot."""

from dataclasses import dataclass
from pathlib import Path

from tests import ROOT

HERE = Path(__file__).resolve().parent
SHIPPED, OWN = ROOT / "inventories", HERE / "inventories"


@dataclass(frozen=True)
class Case:
    """An inventory."""

    inventory: Path
    layout: str = ""
    has_downloads: bool = True  # whether the controller has the optional programs, such as Grafana


CASES = {
    "lab-three": Case(SHIPPED / "lab"),
    "lab-one": Case(SHIPPED / "lab", layout="one"),
    "lab-nine": Case(SHIPPED / "lab", layout="nine"),
    "example": Case(SHIPPED / "example"),
    "vagrant": Case(SHIPPED / "vagrant"),
    "aws": Case(SHIPPED / "aws"),
    "aws-three": Case(SHIPPED / "aws-three"),
    "everything": Case(OWN / "everything"),
    "no-vip": Case(OWN / "no-vip", has_downloads=False),
}
