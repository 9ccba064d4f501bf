"""`rollback`, `restart`, `stop`, `start` and `scale`, for a service or for all services of a Compose project."""

from freehold.connect import playbooks
from freehold.deploy import releases
from freehold.errors import UserError, WrongValueError
from freehold.inventory import resolved
from freehold.running import history
from freehold.terminal.hints import hint


def _named(inventory: str, given: str) -> list[resolved.Service]:
    """Return the services of a name, of names with commas between them, or of a project."""
    known = resolved.services(inventory)
    found: dict[str, resolved.Service] = {}
    for name in given.split(","):
        named = [known[name]] if name in known else [one for one in known.values() if name and one.project == name]
        if not named:
            choices = ", ".join(dict.fromkeys([*known, *(one.project for one in known.values() if one.project)]))
            raise WrongValueError("service", f"must be one of {choices} (it is {name or 'missing'})")
        found |= {one.name: one for one in named}
    return list(found.values())


def rollback(inventory: str, given: str) -> None:
    """Take back the last release that changed one of these services, for all of them that it changed."""
    services, histories = _named(inventory, given), history.read(inventory)
    changed = {one.name: found for one in services if (found := histories.get(one.name)) and found.previous}
    if not changed:
        raise UserError(f"{given} has had no other image. See `{hint('history', inventory=inventory)}`.")
    last = max(one.changes[-1].at for one in changed.values())
    images = {name: one.previous for name, one in changed.items() if one.changes[-1].at == last}
    # A migration of the previous image would not know the present database.
    releases.release(inventory, {"stages": [images], "prepared": True}, address=_address(services))
    for name, image in images.items():
        print(f"{name} runs {image} again.")
    print("Its settings and its data have not changed.")


def _release_again(inventory: str, given: str, **wish: bool) -> str:
    """Release the images that these services have, without migrations and jobs. Return the names of the services."""
    if not (services := [one for one in _named(inventory, given) if not one.is_job]):
        raise UserError(f"{given} is a job, which has no replicas. Use `{hint('run', given)}`.")
    stages = [{one.name: "" for one in services}]
    releases.release(inventory, {"stages": stages, "prepared": True, **wish}, address=_address(services))
    return ", ".join(one.name for one in services)


def restart(inventory: str, given: str) -> None:
    """Replace the replicas of these services as a deploy does."""
    print(f"Restarted {_release_again(inventory, given, restarts=True)}.")


def stop(inventory: str, given: str) -> None:
    """Stop the replicas and schedules of these services, until `start` or their next deploy."""
    names = _release_again(inventory, given, stops=True)
    print(f"Stopped {names}. The data stays. Next: {hint('start', given, inventory=inventory)}")


def start(inventory: str, given: str) -> None:
    """Start the replicas of these services that do not run."""
    print(f"Started {_release_again(inventory, given)}.")


def scale(inventory: str, service: str, replicas: int) -> None:
    """Give a service that has a policy this number of replicas, on all hosts together."""
    if not resolved.service(inventory, service).is_scaled:
        raise UserError(
            f"{service} has a fixed number of replicas. Change `replicas` in its entry or its Compose file, or give it "
            "a policy (docs/deploy/scaling.md)."
        )
    playbooks.play(inventory, "scale", variables={"service": service, "replicas": replicas})


def _address(services: list[resolved.Service]) -> str:
    return next((address for one in services for address in one.addresses), "")
