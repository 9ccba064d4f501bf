---
services:
  - {name: cards, image: cards, needs: {encryption: {}}}
openbao_program: >-
  {{ lookup('ansible.builtin.pipe',
            'cd "$FREEHOLD_ROOT" && ' ~ ansible_playbook_python | quote ~ ' -m tests.support.openbao') }}
