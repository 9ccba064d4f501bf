"""The order in which a converge deploys changed images. tests/system/services/test_tags.py has the deploys."""

import pytest

from freehold.connect import playbooks
from freehold.images import image_names
from freehold.operations.platform import changed_images


@pytest.mark.parametrize(
    ("services", "expected"),
    [
        ({"a": "app", "other": "tool", "b": "app"}, ["a,b", "other"]),
        ({"web": "app migrate", "migrate": "app"}, ["migrate,web"]),
        ({"worker": "app", "migrate": "tool", "web": "app migrate"}, ["worker", "migrate", "web"]),
        ({"worker": "app", "migrate": "tool", "api": "old migrate", "web": "app api"}, ["worker", "migrate", "web"]),
        ({"migrate": "tool", "worker": "app", "web": "app migrate"}, ["migrate", "worker,web"]),
    ],
)
def test_services_share_a_deploy_unless_that_breaks_their_order(
    monkeypatch: pytest.MonkeyPatch, services: dict[str, str], expected: list[str]
) -> None:
    """Each service has its image, and then its `after`. All have run the image `old`."""
    entries = {
        name: {"name": name, "image": image, "after": after, "archive": "", "deploy_on_change": True}
        for name, words in services.items()
        for image, *after in [words.split()]
    }
    monkeypatch.setattr(playbooks, "services", lambda _: entries)
    monkeypatch.setattr(playbooks, "answers", lambda *_: {"a": {"declared": dict.fromkeys(services, "old")}})
    monkeypatch.setattr(image_names, "resolve", lambda *_, **__: None)
    assert [one.variables["service"] for one in changed_images.due("site")] == expected
