"""Tests for the names and archives of container images."""

from collections.abc import Mapping
from typing import Any

from freehold.images import image_names
from freehold.model import images


def with_usable_image(service: Mapping[str, Any]) -> bool:
    """Return whether `image` and `archive` say where the image is."""
    return images.is_usable(service["image"], service["archive"])


def to_look_up(service: Mapping[str, Any]) -> bool:
    """Return whether the digest or the source of the image must be found first."""
    return images.needs_lookup(service["image"], service["archive"])


class TestModule:
    """The tests of this file."""

    def tests(self) -> dict[str, Any]:
        """Return them by name."""
        return {
            "foreign_to": image_names.is_foreign,
            "pinned": images.is_pinned,
            "to_look_up": to_look_up,
            "with_usable_image": with_usable_image,
        }
