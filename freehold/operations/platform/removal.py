"""Remove the lab, and the caches that labs share."""

import subprocess

from freehold import paths
from freehold.errors import UserError, WrongValueError
from freehold.lab import Lab, lab_name
from freehold.lab.podman import podman
from freehold.state.state_folders import LAB_INVENTORY, VAGRANT_INVENTORY
from freehold.terminal.progress import phase


def remove_lab(inventory: str) -> None:
    """Remove the hosts of the lab with their data. Other inventories have hosts that are not ours."""
    if inventory != LAB_INVENTORY:
        how = " Run: cd vagrant && vagrant destroy" if inventory == VAGRANT_INVENTORY else ""
        raise WrongValueError(
            "inventory", f"must be {LAB_INVENTORY} (it is {inventory}): Freehold removes no other hosts.{how}"
        )
    lab = Lab(lab_name())
    with phase(f"down {lab.name}"):
        lab.destroy()


def remove_caches() -> None:
    """Remove images and downloads, unless another lab on this machine uses them."""
    lab = Lab(lab_name())
    networks = podman("network", "ls", "--filter", "label=freehold.lab", "--format", "{{ .Name }}").split()
    if others := sorted(name.removeprefix("freehold-") for name in networks if name != lab.network):
        raise UserError(
            f"The caches were kept, because other labs use them: {', '.join(others)}. Remove those labs first."
        )
    with phase("clean caches"):
        images = podman("images", "--quiet", "--filter", "reference=localhost/freehold").split()
        if images:
            podman("rmi", "--force", *sorted(set(images)))
        lab.destroy()
        subprocess.run(["rm", "-rf", str(paths.cache_folder()), str(paths.project() / "build")], check=True)
