"""The tables of the board."""

from django.db import migrations


class Migration(migrations.Migration):
    """Creates them."""

    operations = [
        migrations.RunSQL("CREATE TABLE note (text text)"),
        migrations.RunSQL("CREATE TABLE sign (role text, release text, process text, at timestamptz)"),
    ]
