"""Records each run of `migrate`, also one that has nothing to do."""

from django.db.models.signals import post_migrate

from . import signs

post_migrate.connect(lambda **_: signs.store(*signs.new("migrate")), weak=False)
