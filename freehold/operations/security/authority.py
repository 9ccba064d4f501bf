"""`replace-ca`: give all hosts certificates of a new authority, while both are trusted."""

from freehold import paths
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.operations.platform import broken, changed_images, update
from freehold.terminal.hints import hint
from freehold.terminal.progress import console

STEPS = {
    "trust": "all components trust both authorities",
    "sign": "all components get certificates of the new authority",
    "forget": "all components trust only the new authority",
}


def replace(inventory: str, *, pause: bool, downtime: bool) -> None:
    """Do the steps that remain; with `pause`, only the first."""
    folder = playbooks.state_folder(inventory) / "pki"
    if not (folder / "ca.key").exists():
        raise UserError(f"{paths.short(folder)} has no certificate authority. Run this where the state folder is.")
    # It names the step that has not been completed.
    record = folder / "replacement"
    if not record.exists():
        changed_images.refuse_waiting(inventory)
    names = list(STEPS)
    first = record.read_text(encoding="utf-8").strip() if record.exists() else names[0]
    if first not in names:
        raise UserError(f"{paths.short(record)} must contain one of {', '.join(names)} (it contains {first}).")
    for number, step in list(enumerate(names, 1))[names.index(first) :]:
        record.write_text(f"{step}\n", encoding="utf-8")
        if pause and number > 1:
            console.print(
                f"{paths.short(folder / 'ca.crt')} has both authorities. Give it to the clients that trust the "
                f"previous one, then run: {hint('replace-ca', inventory=inventory)}"
            )
            return
        console.print(f"Step {number} of {len(names)}: {STEPS[step]}.")
        playbooks.play(inventory, "replace_ca", variables={"step": step})
        broken.play(inventory, "site")
        # Components load a new certificate while they run, but most read the authorities only at their start.
        if step != "sign":
            update.restart(inventory, downtime=downtime)
    record.unlink()
    console.print(f"The authority is replaced. Save the new one: {hint('backup', inventory=inventory)}")
