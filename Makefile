# An index of commands: `make` alone lists them. freehold/commands/ describes each one, its options and the variables
# that set them: `make logs SERVICE=etcd SINCE=15m` is `freehold logs etcd --since 15m`.
.DEFAULT_GOAL := help
.SILENT:
export PYTHONUNBUFFERED := 1
# Without compiled modules, every process of Ansible would compile its own.
unexport PYTHONDONTWRITEBYTECODE

PYTHON ?= $(shell command -v "python$$(cat .python-version)" || echo python3)
FREEHOLD := FREEHOLD_MAKE=1 .venv/bin/python -m freehold
COMMANDS := up prepare secrets validate preflight converge down clean \
  status logs ssh shell run deploy rollback restart stop start scale deploy-key deploy-keys history \
  autoscale orders token bucket psql import remove cost prices \
  access invite waf bans purge update drain resume replace-ca upgrade-postgres backup backups restore \
  test test-full bench drill docs dashboards
TIERS := test-lint test-app test-roles test-system

.PHONY: help venv requirements $(COMMANDS) $(TIERS)

help: ## List the commands.
	awk -F ' *[|] *' '/^[|] `make / { gsub("`", ""); split($$2, words, " "); \
	    printf "  make %-13s %s%s\n", words[2], $$3, words[3] ? " Example: " $$2 : "" }' docs/contributing/make.md
	awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	echo "All take INVENTORY=NAME, a folder in inventories/ (default: lab)."

venv: ## Create the Python environment (.venv) if it is missing.
	$(PYTHON) freehold/environment.py

up: export FREEHOLD_STARTED := $(shell date +%s)

$(COMMANDS): venv
	$(FREEHOLD) $@

$(TIERS): venv
	$(FREEHOLD) test $(@:test-%=%)

requirements: venv ## Update the pinned versions in requirements.txt.
	for folder in . tests/load/peer tests/system/platform/notes; do (cd $$folder && CUSTOM_COMPILE_COMMAND="make requirements" \
	  "$(CURDIR)/.venv/bin/pip-compile" --quiet --upgrade --generate-hashes --allow-unsafe --strip-extras \
	  --no-emit-index-url --no-emit-trusted-host --no-emit-find-links requirements.in) || exit; done
