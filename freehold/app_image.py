"""`python -m freehold.app_image build` builds the image of the sample shop."""

import sys

from freehold.sample.app_image import main

if __name__ == "__main__":
    sys.exit(main())
