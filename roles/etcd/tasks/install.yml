---
# Golden images are built with this file alone, so it must not need other hosts or secrets. The unit gets its condition
# before the package is installed: a host that boots from an image must not create a cluster of its own.
- name: Keep etcd from starting until it has data or may join
  freehold.platform.config_files:
    files:
      - {src: service.conf.j2, dest: /etc/systemd/system/etcd.service.d/freehold.conf}
  register: __etcd_unit_written
  notify: Schedule a rolling restart of etcd

- name: Install etcd
  freehold.platform.packages:
    names: "{{ __etcd_packages }}"
