"""The lab provider: hosts as system containers (Debian 13, systemd as PID 1, reached over SSH) on this machine.

Like a cloud, it provides a network, hosts from an image, volumes that outlive a host, and an SSH key for the first
login. The role `fleet` uses it through Ansible. `freehold lab --help` lists the commands for people.

Other code uses the class `Lab`. Each part of a lab has a module: state folder, network, images, hosts, volumes and SSH.
"""

from freehold.lab.hosts import HostSpec
from freehold.lab.lab import Lab
from freehold.lab.machine import LabError
from freehold.lab.state import lab_name
from freehold.lab.volumes import Volume

__all__ = ["HostSpec", "Lab", "LabError", "Volume", "lab_name"]
