---
argument_specs:
  main:
    short_description: Create and remove hosts with a provider, the lab or AWS
    description:
      - Creates or removes the host that it is applied to. Runs on the controller, so the host need not exist.
      - The inventory describes each host with C(address) and C(zone).
    options:
      fleet_provider:
        description: Where hosts come from. C(lab) creates system containers on this machine, C(aws) instances in EC2.
        type: str
        required: true
      fleet_state:
        description: >-
          Whether the host should exist. C(present) starts a stopped host again. If that fails, the host is created
          again with its volumes.
        type: str
        choices: [present, absent]
        default: present
      fleet_tier:
        description: >-
          Tier of the host. For hosts that scaling added, the inventory plugin sets it.
        type: str
        default: >-
          {{ ['edge', 'app', 'data', 'ops', 'replica', 'shard', 'broker'] | select('in', group_names) | first
          | default('') }}
      fleet_image:
        description: >-
          C(base) starts a new host from the image without any role. By default, it starts from the newest golden image,
          if there is one.
        type: str
        default: ""
      fleet_memory_mb:
        description: Memory limit of the host in MiB. Processes that exceed it are killed.
        type: int
        default: "{{ memory_mb }}"
      fleet_cpus:
        description: CPU limit of the host, in cores.
        type: float
        default: "{{ cpus }}"
      fleet_volumes:
        description: >-
          Separate disks, whose data outlives the host. On AWS, you can enlarge a volume later, and a volume that you
          remove from this list stays attached.
        type: list
        elements: dict
        default: []
        options:
          name:
            description: Name of the volume, unique on its host.
            type: str
            required: true
          size_mb:
            description: >-
              Size in MiB, on AWS rounded up to GiB. In the lab, only written data takes space on this machine.
            type: int
            required: true
          paths:
            description: >-
              Folders of the host that are stored on the volume. In the lab, a new volume gets the content that the
              image has there.
            type: list
            elements: path
            required: true
      fleet_keep_volumes:
        description: >-
          Whether to keep the volumes of a removed host for the next host of its name. AWS always keeps the volumes of a
          single host. There, this only matters when you remove the whole environment.
        type: bool
        default: false
      fleet_hosts_max:
        description: >-
          Maximum number of app hosts for C(-e app_hosts=NUMBER) of ansible/scale.yml. Without a provider, the number of
          hosts in the group C(standby) is a limit too.
        type: int
        default: "{{ topology_host_scaling.max | default(4) }}"
      fleet_aws_region:
        description: AWS region, such as C(eu-central-1).
        type: str
        default: ""
      fleet_aws_image:
        description: ID of the AWS image (AMI) with Debian 13 that a new host starts from. Each region has another ID.
        type: str
        default: ""
      fleet_aws_instance_type:
        description: Instance type of the host on AWS. For app hosts, set C(fleet_aws_app) instead.
        type: str
        default: "{{ aws_instance_type | default('') }}"
      fleet_aws_second_address:
        description: >-
          Second address of an edge host on AWS, in the same subnet as C(address). The Elastic IP of the users points to
          it while the host has the virtual IP.
        type: str
        default: "{{ aws_second_address | default('') }}"
      fleet_aws_disk_gb:
        description: Size of the host's own disk on AWS, in GiB.
        type: int
        default: 30
      fleet_aws_instance:
        description: Instance ID of an app host. The inventory plugin sets it.
        type: str
        default: ""
      fleet_aws_zones:
        description: >-
          AWS zone of each zone of the inventory, such as C({a: eu-central-1a}). Its name must end with that of the
          inventory's zone.
        type: dict
        default: {}
      fleet_aws_network:
        description: >-
          Network of the environment, from /16 to /28. It must contain the first network of each tier in
          C(topology_tier_networks). Each zone gets a quarter of those.
        type: str
        default: ""
      fleet_aws_public_key_file:
        description: File on the controller with the public half of the SSH key that Ansible logs in with.
        type: path
        default: ""
      fleet_aws_nat_gateways:
        description: >-
          Whether hosts behind the edge reach the Internet through a NAT gateway in each zone. Otherwise each has a
          public address, and edge hosts have an Elastic IP. An environment with gateways must keep them.
        type: bool
        default: true
      fleet_aws_policy:
        description: >-
          Name of the IAM policy that was created from docs/aws-policy.json. It becomes the permissions boundary of
          every role, so that no role can do more than you. If it is empty, roles have no boundary.
        type: str
        default: ""
      fleet_aws_controller:
        description: >-
          An instance from which you run Ansible, reached through an Instance Connect Endpoint. Its keys are C(zone),
          C(address), C(instance_type) (default t3.medium) and C(disk_gb) (default 30). The last two apply only to a
          new instance. It gets the /28 of its address as a subnet. If this is empty, none is created.
        type: dict
        default: {}
      fleet_aws_backup_days:
        description: >-
          If more than 0, creates an S3 bucket and a user for C(backup_offsite). The bucket keeps deleted and replaced
          files for this many days.
        type: int
        default: 0
      fleet_aws_snapshot_days:
        description: Number of daily snapshots that AWS keeps of each volume in C(fleet_volumes). 0 takes none.
        type: int
        default: 0
      fleet_aws_target_groups:
        description: ARNs of the target groups of your own load balancer, in which the edge hosts are registered.
        type: list
        elements: str
        default: []
      fleet_aws_app:
        description: The Auto Scaling group of the app hosts.
        type: dict
        default: {instance_type: c7i.large, disk_gb: 30, min: 2, max: 4}
        options:
          instance_type:
            description: Instance type of its hosts.
            type: str
            required: true
          disk_gb:
            description: Disk size of its hosts, in GiB.
            type: int
            required: true
          min:
            description: Minimum number of hosts. The group starts with it. It can be 0 if hosts.yml has app hosts.
            type: int
            required: true
          max:
            description: Maximum number of hosts.
            type: int
            required: true
  resize:
    short_description: Record how many hosts a tier should have
    description:
      - Writes to the controller's state folder, from which the inventory plugin reads the hosts. C(main) then creates
        and removes them, and ansible/scale.yml configures them.
      - On AWS, sets the size of the Auto Scaling group instead.
    options:
      fleet_tier:
        description: The tier.
        type: str
        choices: [app, replica, shard, broker]
        required: true
      fleet_hosts:
        description: Number of hosts, including those in the inventory, which are never removed.
        type: int
        required: true
  settle:
    short_description: Record that this host was added or removed, or that it is dead
    options:
      fleet_tier:
        description: The tier.
        type: str
        choices: [app, replica, shard, broker]
        required: true
      fleet_lost:
        description: Whether the host does not answer. It is then used again only if no other host is left.
        type: bool
        required: true
  shared:
    short_description: Create what all hosts of an environment share
    options:
      fleet_provider:
        description: Where hosts come from.
        type: str
        required: true
  volumes:
    short_description: Mount the volumes of this host at their paths, on AWS
    options:
      fleet_volumes:
        description: The volumes, as for C(main).
        type: list
        elements: dict
        required: true
  remove:
    short_description: Remove what all hosts of an environment shared, on AWS
    options:
      fleet_keep_volumes:
        description: Whether to keep the volumes and their encryption key.
        type: bool
        required: true
      fleet_aws_region:
        description: AWS region.
        type: str
        required: true
  images:
    short_description: Find out which golden images are missing
    description: Sets C(fleet_missing_images), a list of C(tier), C(image) and C(roles).
    options:
      fleet_provider:
        description: Where hosts come from.
        type: str
        required: true
      fleet_image_roles:
        description: >-
          Roles whose C(install.yml) builds an image, in this order. C(host) is the image for all hosts of the lab,
          C(app) that for app hosts on AWS.
        type: dict
        required: true
  commit:
    short_description: Create a golden image from this host, which cannot be used afterwards
    options:
      fleet_provider:
        description: Where hosts come from.
        type: str
        required: true
      fleet_tier:
        description: Tier of the image.
        type: str
        required: true
      fleet_commit_image:
        description: Name of the image.
        type: str
        required: true
