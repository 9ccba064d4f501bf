"""The command that authorized_keys forces for a deploy key. Those files name this module, so it must stay here."""

import sys

from freehold.deploy.deploy_keys import main

if __name__ == "__main__":
    sys.exit(main())
