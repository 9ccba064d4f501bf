---
# All roles share this scenario. The tests of a role are its molecule/default/converge.yml, verify.yml and, if it
# depends on other roles, prepare.yml. Their hosts are a lab of their own, which all roles share. The role `fleet`
# creates it from golden images. freehold/dev/testing.py runs the tests and sets FREEHOLD_ROLE. To test one role, run
# `make test-roles ROLE=etcd`.
#
# In `make test`, FREEHOLD_SEQUENCE leaves out the steps `check` and `idempotence`.
#
# Without prerun, which asks for a list of all collections: that takes seconds, and nothing here needs it.
prerun: false
driver:
  name: default
  options:
    managed: false
platforms: []
ansible:
  env:
    ANSIBLE_CONFIG: ${FREEHOLD_ROOT}/ansible.cfg
    # Otherwise a play that names an unknown host would pass without a task.
    ANSIBLE_HOST_PATTERN_MISMATCH: error
  executor:
    args:
      ansible_playbook:
        - --inventory=${FREEHOLD_ROOT}/inventories/lab
        # Scenarios have only some of the roles, so most have no buckets to which PostgreSQL could archive.
        - --extra-vars=swift_secret=
  playbooks:
    prepare: ${FREEHOLD_ROOT}/roles/${FREEHOLD_ROLE}/molecule/default/prepare.yml
    converge: ${FREEHOLD_ROOT}/roles/${FREEHOLD_ROLE}/molecule/default/converge.yml
    verify: ${FREEHOLD_ROOT}/roles/${FREEHOLD_ROLE}/molecule/default/verify.yml
scenario:
  test_sequence: ${FREEHOLD_SEQUENCE-[prepare, check, converge, idempotence, verify]}
verifier:
  name: ansible
