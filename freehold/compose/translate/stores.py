"""Replace a store by the platform's PostgreSQL or Valkey, if its clients would notice no difference."""

import re
from typing import Any

from freehold.compose.read.project import TITLES, Project, Store
from freehold.compose.read.service import Service
from freehold.compose.translate import database_use, known_images, store_settings
from freehold.compose.translate.store_settings import Server
from freehold.model.needs.postgres import DATABASE

IMAGES = {"postgres": "postgres(ql)?|pgvector|postgis|pgautoupgrade", "valkey": "redis|valkey", "rabbitmq": "rabbitmq"}
_SERVER = re.compile(r"(?m)(^|-c |exec |&& |; |\.sh )\s*(\S*/bin/)?(postgres|\w+-server)(\s|$)")
_AMQP = re.compile(r"(py)?amqp://\S+")


def replace(project: Project) -> None:
    """Add the stores that become needs. A store never changes sides by itself, since its data would stay behind."""
    found = [(one, kind) for one in project.active.values() if (kind := _kind(one))]
    found.sort(key=lambda pair: _priority(pair[0], pair[1], project), reverse=True)
    for service, kind in found:
        is_chosen = service.extension.text("replace") == kind or project.had_store(kind, service.name)
        if service.previous and not is_chosen:
            continue
        server = _server(service, kind, project)
        taken = [one for one in project.stores if one.kind == kind and _share_clients(one.service, service, project)]
        if is_chosen or not (taken or server.differences):
            project.stores.append(_store(server, project))
        elif taken:
            service.notes.append(f"It runs as its container: {taken[0].service.key} is the {TITLES[kind]} already.")
        else:
            service.notes.append(
                f"It runs as its container: {server.differences[0]}. If your application does not depend on that, "
                f"`x-freehold: {{replace: {kind}}}` gives it the platform's {TITLES[kind]}, with failover."
            )
    for service in project.active.values():
        if service.program == "rabbitmq":  # it finds its data under this name, by default that of the container
            service.environment.setdefault("RABBITMQ_NODENAME", "rabbit@localhost")


def _priority(service: Service, kind: str, project: Project) -> tuple[bool, ...]:
    """Return what speaks for replacing this one of several stores. A cache needs no failover."""
    return project.had_store(kind, service.name), bool(service.extension.text("replace")), "cache" not in service.key


def _kind(service: Service) -> str:
    chosen = service.extension.text("replace", "|".join([*IMAGES, "false"]), "postgres, valkey, rabbitmq or false")
    if chosen or "build" in service.fields.values:
        return "" if chosen == "false" else chosen
    kind = next((kind for kind, names in IMAGES.items() if re.fullmatch(names, service.program)), "")
    # The same images also run clients, such as a backup with pg_dump.
    words = service.words("entrypoint") + service.words("command")
    is_server = not words or words[0].startswith("-") or _SERVER.search(" ".join(words))
    return kind if is_server else ""


def _share_clients(one: Service, other: Service, project: Project) -> bool:
    return any(each.networks & one.networks and each.networks & other.networks for each in project.services)


def _server(service: Service, kind: str, project: Project) -> Server:
    if kind == "rabbitmq":
        return Server(service, kind, differences=["its clients need no TLS, and its queues are no quorum queues"])
    others, platform = (
        [one for one in project.active.values() if one is not service],
        project.inventory.postgres_version,
    )
    server = store_settings.read(service, kind, others, platform)
    server.options["trusted"] = True
    if kind == "postgres":
        scripts, login = database_use.scripts_of(service), server.options["accept"]
        named = database_use.databases(service, server.clients)
        # Each server has `postgres`. Another one is created by the application.
        if len(named) == 1 and login["database"] == "postgres":
            (login["database"],) = named
        if named - {login["database"]}:
            server.differences.append("the variables name several databases in it")
        is_named = bool(named or server.variable("POSTGRES_DB"))
        server.differences += [
            *database_use.of_scripts(service, scripts),
            *database_use.of_clients(
                server.clients, is_named=is_named, is_older=store_settings.version(service) < [platform]
            ),
        ]
        init = [{"name": name, "content": content.decode(errors="replace")} for name, content in scripts.items()]
        server.options |= {"init": init} if init else {}
    return server


def _store(server: Server, project: Project) -> Store:
    service, kind = server.service, server.kind
    service.outcome = f"replaced by the platform's {TITLES[kind]}, as {service.name}"
    options = {"name": service.name} | server.options
    if kind == "postgres":
        options |= _settings(server, project) | _database(server, project)
    if server.differences and kind != "rabbitmq":
        service.notes.append(f"The platform's {TITLES[kind]} differs: {'; '.join(dict.fromkeys(server.differences))}.")
    return Store(service, kind, options)


def _settings(server: Server, project: Project) -> dict[str, Any]:
    """Return the usual value for each setting that only the last deploy had. Ask before the time zone changes."""
    service, needs = server.service, (one.get("needs", {}).get("postgres", {}) for one in project.previous)
    before: dict[str, Any] = next((need for need in needs if need.get("name") == service.name), {})
    old, new = (one.get("time_zone", "UTC").removeprefix("Etc/") for one in (before, server.options))
    if before and old != new:
        service.questions.append(
            f"Change the time zone of {service.key} from {old} to {new}? New rows then get other times than the "
            "existing ones, in columns without a zone."
        )
    usual = {"time_zone": "UTC", "isolation": "read committed"}
    return {key: value for key, value in usual.items() if key in before and key not in server.options}


def _database(server: Server, project: Project) -> dict[str, str]:
    """Return the option for the database's name in PostgreSQL. A new one gets the file's, if that is free."""
    inventory, need, wanted = project.inventory, server.service.name, server.options["accept"]["database"]
    if project.had_store("postgres", need) or need in project.owner.names.get("postgres", ()):
        name = project.owner.databases.get(need)
    else:
        needs = [one["needs"]["postgres"] for one in inventory.services if "postgres" in one.get("needs", {})]
        needs += [one.options for one in project.stores]
        taken = {"postgres", "template0", "template1", *inventory.platform_names, *inventory.known_names}
        taken |= {one.get(key) for one in needs for key in ("name", "database")}
        for owner in inventory.owners.values():
            taken |= {*owner.databases.values(), *owner.names.get("postgres", ())}
        is_of_a_project = wanted.startswith(tuple(f"{name}-" for name in (project.name, *inventory.owners)))
        name = wanted if re.fullmatch(DATABASE, wanted) and wanted not in taken and not is_of_a_project else None
    return {"database": name} if name else {}


def connect(service: Service, project: Project) -> list[Store]:
    """Return the stores that a service reaches. The URLs of RabbitMQ get the generated login."""
    near = [one for one in project.stores if one.service.networks & service.networks]
    named = {
        store: [name for name, value in service.environment.items() if store.service.is_named_in(name, value)]
        for store in near
    }
    found = [store for store in near if named[store] or store.service.key in service.dependencies]
    # Programs can have the name of a store in their code. Another store has no use for it.
    for store in (one for one in near if one.kind != "rabbitmq" and not known_images.store_port(service)):
        found += [store] * all(store.kind != other.kind for other in found)
    for store in found:
        if len(alike := [one.service.key for one in found if one.kind == store.kind]) > 1:
            service.problems.append(
                f"It uses {' and '.join(alike)}, but a service gets one {TITLES[store.kind]} of the platform. Set "
                "`x-freehold: {replace: false}` for the other."
            )
        if store.kind == "rabbitmq":
            urls = [name for name in named[store] if _AMQP.fullmatch(service.environment[name])]
            service.environment.update(dict.fromkeys(urls, "{needs.rabbitmq.url}"))
            if rest := [name for name in named[store] if name not in urls]:
                service.problems.append(
                    f"environment: {', '.join(rest)} must be a URL such as amqp://{store.service.key}. Or set it in "
                    "`x-freehold.settings` with {needs.rabbitmq.host}, and the port, user, password and name."
                )
    return found
