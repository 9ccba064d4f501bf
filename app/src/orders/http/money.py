"""How the API states amounts of money."""

from decimal import Decimal
from typing import Annotated

import msgspec

UNIT = "In the currency's minor unit of ISO 4217: 1000 is 10.00 EUR, 1000 JPY or 1.000 KWD."
Amount = Annotated[int, msgspec.Meta(description=UNIT)]
# The currencies of ISO 4217 whose minor unit is not a hundredth, by their number of digits.
_DIGITS = {
    0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"
    " XAG XAU XBA XBB XBC XBD XDR XPD XPT XSU XTS XUA XXX",
    3: "BHD IQD JOD KWD LYD OMR TND",
    4: "CLF UYW",
}


def written(amount: int, currency: str) -> str:
    """Return an amount for people, such as 10.00 EUR."""
    digits = next((digits for digits, names in _DIGITS.items() if currency in names.split()), 2)
    return f"{Decimal(amount).scaleb(-digits):f} {currency}"
