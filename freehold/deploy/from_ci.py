"""`freehold release`: build an application in a CI job, and release it with a deploy key. It reads no inventory."""

import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from freehold import paths
from freehold.compose.inventory import Inventory
from freehold.compose.read import choice
from freehold.compose.read.boundary import Boundary
from freehold.compose.read.document import PROJECT, Document
from freehold.compose.read.fields import Fields
from freehold.compose.read.origin import Origin
from freehold.compose.read.outline import names_in
from freehold.compose.read.parser import Parser
from freehold.compose.read.service import Service, Source
from freehold.compose.translate import image_source
from freehold.deploy import images, key_client, sources
from freehold.deploy.key_client import Rights
from freehold.deploy.publishing import Target
from freehold.errors import UserError, WrongValueError
from freehold.model.forms import visible
from freehold.terminal.progress import notes, phase

DEPLOY = "An operator must run `freehold deploy` for this project"


def run(folder: Path, image: str, *, only_images: bool, canary: bool) -> None:
    """Release the Compose project in a folder, or give an image of the engine to the services of the key."""
    with key_client.opened() as hosts:
        rights = hosts.rights()
        if bool(image) == bool(rights.project):
            raise WrongValueError(
                "image",
                f"must be left out, because the key is for the Compose project {rights.project}"
                if image
                else f"is missing. Build the image of {', '.join(rights.services)}, and give its name",
            )
        if image:
            with hosts.target() as target, phase(f"image {image}") as current:
                found = dict.fromkeys(rights.services, target.publish(rights.repository, image, current).name)
        else:
            if rights.sources.get("services", {}).keys() != rights.services.keys():
                raise UserError(
                    f"The hosts do not know how to build {rights.project}. {DEPLOY} once, and `freehold converge`."
                )
            _report(sources.changes(rights.sources, folder), only_images=only_images)
            wanted = _sources(rights, folder)
            with hosts.target() as target:
                found = _publish(target, rights, wanted, only_images=only_images)
        hosts.release(rights, found, canary=canary)


def _report(changes: Sequence[str], *, only_images: bool) -> None:
    if not changes:
        return
    text = "\n".join(
        ["More than the images has changed since the last deploy:", *(f"  {visible(one)}" for one in changes)]
    )
    if not only_images:
        raise UserError(
            f"{text}\nNothing is released, because a deploy key changes only images. {DEPLOY}. To release the images "
            "with the settings that the hosts have, give --only-images."
        )
    notes.print(f"{text}\nThese changes are not applied. {DEPLOY}.")


def _texts(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for item in value.values() if isinstance(value, dict) else value:
            yield from _texts(item)


def _filled(value: object, texts: Mapping[str, str]) -> Any:  # noqa: ANN401
    if isinstance(value, dict):
        return {key: _filled(item, texts) for key, item in value.items()}
    if isinstance(value, list):
        return [_filled(item, texts) for item in value]
    return texts[value] if isinstance(value, str) else value


def _sources(rights: Rights, folder: Path) -> dict[str, Source]:
    """Return where each image comes from. Only the variables of those keys need a value, so .env can be missing."""
    note = rights.sources
    chosen, parser = choice.named([folder / name for name in note["files"]]), Parser(folder, os.environ, rights.project)
    parser.add_dotenv(parser.files_of_variables(folder))
    written = Fields(parser.templates(chosen.files), "").below("services")
    keys = {one["key"]: name for name, one in note["services"].items() if not one["is_kept"]}
    if gone := keys.keys() - written.values.keys():
        raise UserError(f"The Compose files no longer have {', '.join(sorted(gone))}. {DEPLOY}.")
    parts = {key: _of_the_image(written.below(key)) for key in written.values}
    # A service can have the image that another one builds.
    named = {parts[key].get("image") for key in keys} - {None}
    parts = {key: one for key, one in parts.items() if key in keys or one.get("image") in named}
    texts = list(dict.fromkeys(_texts(parts)))
    arguments = (Fields(one, "").below("build").pairs("args") for one in parts.values())
    used = {name for text in texts for name in names_in(text)}
    used |= {name for pairs in arguments for name, value in pairs.items() if value is None}
    given = {PROJECT, *parser.shell, *(name for one in parser.dotenv.values() for name in one)}
    if lacking := sorted(used.intersection(note["variables"]) - given):
        raise UserError(f"The last deploy made its images with {', '.join(lacking)}. Set these variables in the job.")
    parser.named |= used
    content = {"services": _filled(parts, dict(zip(texts, parser.fill(texts), strict=True)))}
    document = Document(
        rights.project, content, chosen, Origin(folder, "", ""), parser, Boundary(folder, Inventory({}))
    )
    filled = Fields(content, f"{chosen.names[0]}: ").below("services")
    services = [Service(key, keys.get(key, key), filled.below(key), document, rights.project) for key in parts]
    found = {one.name: image_source.source_of(one, services) for one in services if one.key in keys}
    for one in services:
        for text in one.notes:
            notes.print(f"{one.key}: {text}")
    if problems := [f"{one.key}: {text}" for one in services for text in one.problems]:
        raise UserError("\n".join(problems))
    return found


def _of_the_image(service: Fields) -> dict[str, Any]:
    found = {key: service.values[key] for key in ("image", "platform", "pull_policy") if service.values.get(key)}
    return found | ({"build": service.below("build", "context").values} if "build" in service.values else {})


def _publish(target: Target, rights: Rights, wanted: Mapping[str, Source], *, only_images: bool) -> dict[str, str]:
    """Return the image of each service, once the registries have it."""
    pushed: dict[Source, images.Image] = {}
    found, changes = {}, []
    for name, before in rights.sources["services"].items():
        if not (source := wanted.get(name)):
            found[name] = ""
        elif kept := images.recorded(source, before):
            found[name] = kept.name
        else:
            if source not in pushed:
                with phase(f"image {name}") as current:
                    log = paths.cache_folder() / f"log/image-{name}.log"
                    pushed[source] = images.provide(target, rights.repository, source, name, current, log=log)
            found[name] = pushed[source].name
            new = set(sources.declared(pushed[source].declared)).symmetric_difference(before["declared"])
            changes += [f"the image of {before['key']}: {line}" for line in sorted(new)]
    _report(changes, only_images=only_images)
    return found
