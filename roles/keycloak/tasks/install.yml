---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Create the folders
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop:
    # The Java package cannot be installed without this folder, which images without manual pages lack.
    - /usr/share/man/man1
    - "{{ __keycloak_home }}"

- name: Install Java
  freehold.platform.packages:
    names: "{{ __keycloak_packages }}"

- name: Create the user keycloak
  ansible.builtin.user:
    name: keycloak
    system: true
    home: /var/lib/keycloak
    create_home: false
    shell: /usr/sbin/nologin

- name: Unpack Keycloak
  ansible.builtin.unarchive:
    src: "{{ topology_state_dir }}/artifacts/{{ __keycloak_artifact.file }}"
    dest: "{{ __keycloak_home }}"
    owner: root
    group: root
    extra_opts: [--strip-components=1]
    # Only this file shows that all others are complete and on the disk.
    creates: "{{ __keycloak_home }}/built"

# The built files belong to root. After a build with a strict umask, Keycloak's user could not read them.
- name: Build Keycloak for PostgreSQL, readable for its user
  ansible.builtin.shell:
    cmd: |
      set -e
      if [ ! -e {{ __keycloak_home }}/built ]; then
        {{ __keycloak_home }}/bin/kc.sh build {{ __keycloak_build | join(' ') }}
        sync --file-system {{ __keycloak_home }}
        touch {{ __keycloak_home }}/built
      fi
      chmod --recursive --changes go+rX {{ __keycloak_home }}/lib
  environment:
    JAVA_OPTS_APPEND: "{{ __keycloak_java_options }}"
  register: __keycloak_built
  changed_when: __keycloak_built.stdout | length > 0
