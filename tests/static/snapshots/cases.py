"""The inventories that have a snapshot."""

from dataclasses import dataclass
from pathlib import Path

from tests import ROOT

HERE = Path(__file__).resolve().parent
SHIPPED, OWN = ROOT / "inventories", HERE / "inventories"


@dataclass(frozen=True)
class Case:
    """An inventory. Its snapshot has only the differences from that of `base`."""

    inventory: Path
    base: str
    layout: str = ""
    has_downloads: bool = True  # whether the controller has the optional programs, such as Grafana


CASES = {
    "lab-three": Case(SHIPPED / "lab", ""),
    "lab-one": Case(SHIPPED / "lab", "lab-three", layout="one"),
    "lab-nine": Case(SHIPPED / "lab", "lab-three", layout="nine"),
    "example": Case(SHIPPED / "example", "lab-three"),
    "vagrant": Case(SHIPPED / "vagrant", "lab-nine"),
    "aws": Case(SHIPPED / "aws", "lab-nine"),
    "aws-three": Case(SHIPPED / "aws-three", "example"),
    "everything": Case(OWN / "everything", "lab-three"),
    "no-vip": Case(OWN / "no-vip", "lab-one", has_downloads=False),
}
