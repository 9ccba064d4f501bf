---
# App hosts, as Amazon's group has them now.
plugin: amazon.aws.aws_ec2
regions: [eu-central-1]
filters:
  "tag:freehold": freehold-aws
  "tag:tier": app
  instance-state-name: [running]
hostnames:
  - {name: instance-id, prefix: "tag:tier", separator: "-"}
compose:
  address: private_ip_address
  zone: placement.availability_zone[-1]
  fleet_tier: "'app'"
  fleet_aws_instance: instance_id
# A new one has no tag `state`: those that scaling asked for, and those that Amazon made in place of another.
groups:
  app: tags.state | default('') != 'leaving'
  fleet_added: tags.state | default('') != 'leaving'
  fleet_arriving: tags.state | default('') not in ['present', 'leaving']
  fleet_leaving: tags.state | default('') == 'leaving'
