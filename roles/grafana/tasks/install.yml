---
# Golden images are built with this file alone, so it must not need other hosts or secrets.
- name: Create the folder of this version
  ansible.builtin.file:
    path: "{{ __grafana_home }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  when: __grafana_given

# Each version has its own folder.
- name: Unpack Grafana
  ansible.builtin.unarchive:
    src: "{{ __grafana_source }}"
    dest: "{{ __grafana_home }}"
    owner: root
    group: root
    extra_opts: "{{ ['--strip-components=1'] + __grafana_left_out | map('regex_replace', '^', '--exclude=') }}"
    creates: "{{ __grafana_home }}/unpacked"
  when: __grafana_given

- name: Install unzip
  freehold.platform.packages:
    names: [unzip]
  when: __grafana_given and __grafana_logs_given

- name: Create the folder of plugins
  ansible.builtin.file:
    path: "{{ __grafana_plugins }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  when: __grafana_given

- name: Install the plugin for VictoriaLogs
  ansible.builtin.unarchive:
    src: "{{ __grafana_logs_source }}"
    dest: "{{ __grafana_plugins }}"
    owner: root
    group: root
    creates: "{{ __grafana_plugins }}/unpacked"
  when: __grafana_given and __grafana_logs_given

# After an interruption or a power cut, any other file can exist without being complete.
- name: Mark the folders whose files are all on the disk
  ansible.builtin.command:
    cmd: sh -e -c 'sync --file-system {{ item }} && touch {{ item }}/unpacked'
    creates: "{{ item }}/unpacked"
  loop: "{{ [__grafana_home] + ([__grafana_plugins] if __grafana_logs_given else []) }}"
  when: __grafana_given

- name: Create the user grafana
  ansible.builtin.user:
    name: grafana
    system: true
    home: /var/lib/grafana
    create_home: false
    shell: /usr/sbin/nologin
  when: __grafana_given
