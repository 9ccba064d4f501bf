# The first steps, and the work of contributors. `make` alone lists the targets. Everything else is `freehold COMMAND`.
.DEFAULT_GOAL := help
.SILENT:
export PYTHONUNBUFFERED := 1
# Without compiled modules, every process of Ansible would compile its own.
unexport PYTHONDONTWRITEBYTECODE

PYTHON ?= $(shell command -v "python$$(cat .python-version)" || echo python3)
FREEHOLD := .venv/bin/python -m freehold
TIERS := test-lint test-app test-roles test-system
# $(call option,--role,ROLE) and $(call flag,--quick,QUICK) give the option if the variable is set.
option = $(if $($(2)),$(1) "$$$(2)")
flag = $(if $(filter 1 true yes,$($(2))),$(1))
inventory = $(call option,--inventory,INVENTORY)

.PHONY: help venv up down clean test test-full bench drill docs dashboards requirements $(TIERS)

help:
	awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	echo "One tier of the tests: make $(TIERS)"
	echo "All other commands: .venv/bin/freehold --help"

.DEFAULT:
	echo "make has no target $@. Run \`make\` for the targets, and \`.venv/bin/freehold --help\` for the commands." >&2
	exit 2

venv: ## Create .venv with the command `freehold`, if it is missing or outdated.
	$(PYTHON) freehold/environment.py

up: export FREEHOLD_STARTED := $(shell date +%s)
up: venv ## Build a lab on this machine, and print how to use it. Takes LAYOUT=one or LAYOUT=nine.
	$(FREEHOLD) up $(call option,--layout,LAYOUT) $(inventory)

down: venv ## Remove the lab with its data.
	$(FREEHOLD) down $(inventory)

clean: venv ## Remove the lab and the caches, unless another lab uses them.
	$(FREEHOLD) clean $(inventory)

test: venv ## Run the tests for every change. Takes ROLE=etcd.
	$(FREEHOLD) test $(call option,--role,ROLE)

$(TIERS): venv
	$(FREEHOLD) test $(@:test-%=%) $(call option,--role,ROLE)

test-full: venv ## Run the longer tests, suite by suite. Takes PART=deploys,aws.
	$(FREEHOLD) test-full $(call option,--part,PART)

bench: venv ## Find the lab's highest rate with fast responses. Takes QUICK=1, RATE=500, RUNS=3, PUBLISH=1, DEPLOYS=1.
	$(FREEHOLD) bench $(call flag,--quick,QUICK) $(call option,--rate,RATE) $(call option,--runs,RUNS) \
	  $(call flag,--publish,PUBLISH) $(call flag,--deploys,DEPLOYS) $(inventory)

drill: venv ## Do planned work on the lab under load, and fail if a request does. Needs NAME, such as NAME=update.
	$(FREEHOLD) drill $(call option,,NAME) $(inventory)

docs: venv ## Write the READMEs of the roles and the tables of the reference.
	$(FREEHOLD) docs

dashboards: venv ## Build the dashboards, and the rules and alerts of the service levels.
	$(FREEHOLD) dashboards

requirements: venv ## Update the pinned versions in requirements.txt.
	for folder in . tests/load/peer tests/system/services/programs/notes; do (cd $$folder && CUSTOM_COMPILE_COMMAND="make requirements" \
	  "$(CURDIR)/.venv/bin/pip-compile" --quiet --upgrade --generate-hashes --allow-unsafe --strip-extras \
	  --no-emit-index-url --no-emit-trusted-host --no-emit-find-links requirements.in) || exit; done
