"""Find the digests of images that are named by a tag or by an archive."""

from functools import cache
from typing import Any

from ansible_collections.freehold.platform.plugins.plugin_utils.controller_action import ControllerAction
from ansible_collections.freehold.platform.plugins.plugin_utils.registry_access import open_registries

from freehold.images import image_names
from freehold.model.images import is_pinned

DOCUMENTATION = r"""
module: image_digests
short_description: Find the digests of images that are named by a tag or by an archive
description:
  - Runs on the controller, with its logins at other registries, and changes nothing.
  - Returns C(images), REPOSITORY@DIGEST for each name, and C(sources) for M(freehold.platform.registry_images).
  - Fails if a service would lose what it writes to a C(VOLUME) of an image that the platform must fetch.
options:
  services: {description: "Each with C(name), C(image) and C(archive).", type: list, elements: dict, required: true}
  entries: {description: The entries that get the images. The default is I(services)., type: list, elements: dict}
  machines: {description: "Architecture of each app host, or empty.", type: list, elements: str, required: true}
  registry: {description: Host whose registry may have an image with a digest already., type: str, required: true}
"""


class ActionModule(ControllerAction):
    """Asks once for each image, so that services with the same tag get the same digest."""

    documentation = DOCUMENTATION

    def apply(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Return `images` and `sources`."""

        @cache
        def is_held(image: str) -> bool:
            with open_registries(self._templar, task_vars, [arguments["registry"]]) as registry:
                return registry.holds(image)

        asked = {one["name"]: (str(one["image"]), str(one["archive"])) for one in arguments["services"]}
        found = {one: image_names.resolve(*one, arguments["machines"], is_held) for one in set(asked.values())}
        for (image, archive), resolved in found.items():
            if archive or not (is_pinned(image) and is_held(image)):  # otherwise its source may be gone
                declared = image_names.declared_volumes(resolved)
                own = [one for one in arguments["services"] if asked[one["name"]] == (image, archive)]
                for entry in arguments.get("entries") or own:
                    image_names.require_kept(declared, entry)
        return {
            "changed": False,
            "images": {name: found[one].image for name, one in asked.items()},
            "sources": {one.image: one.source for one in found.values()},
        }
