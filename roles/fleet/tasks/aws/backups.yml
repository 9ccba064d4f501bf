---
- name: Create the bucket for backups
  when: fleet_aws_backup_days > 0
  block:
    - name: Create a private bucket with versions
      amazon.aws.s3_bucket:
        name: "{{ __fleet_aws_bucket }}"
        versioning: true
        public_access:
          block_public_acls: true
          block_public_policy: true
          ignore_public_acls: true
          restrict_public_buckets: true
        tags: "{{ __fleet_aws_tags }}"
        purge_tags: false

    # The backup programs delete what has expired. Current files must stay: newer backups build on them.
    - name: Delete old versions and unfinished uploads after some days
      community.aws.s3_lifecycle:
        region: "{{ fleet_aws_region }}"
        name: "{{ __fleet_aws_bucket }}"
        rule_id: freehold
        noncurrent_version_expiration_days: "{{ fleet_aws_backup_days }}"
        expire_object_delete_marker: true
        abort_incomplete_multipart_upload_days: 7
      when: not ansible_check_mode

    # A key works from anywhere, also for a recovery without this environment. A role would not.
    - name: Create the user for backups
      amazon.aws.iam_user:
        name: "{{ __fleet_aws_role }}-backups"
        state: present
        boundary: "{{ __fleet_aws_boundary or omit }}"
        tags: "{{ __fleet_aws_tags }}"

    - name: Allow this user to write backups, but not to delete their versions
      amazon.aws.iam_policy:
        iam_type: user
        iam_name: "{{ __fleet_aws_role }}-backups"
        policy_name: backups
        policy_json: "{{ __fleet_aws_bucket_policy | to_json }}"

    - name: Show the address for backups
      ansible.builtin.debug:
        msg: >-
          For backup_offsite, the url is https://s3.{{ fleet_aws_region }}.amazonaws.com{{
          '.cn' if __fleet_aws_arn == 'arn:aws-cn' else '' }}/{{ __fleet_aws_bucket }}/platform. To get its key, run:
          aws iam create-access-key --user-name {{ __fleet_aws_role }}-backups

- name: Create the role for snapshots
  when: fleet_aws_snapshot_days > 0
  block:
    - name: Create the role that takes snapshots
      amazon.aws.iam_role:
        name: "{{ __fleet_aws_role }}-snapshots"
        assume_role_policy_document: "{{ __fleet_aws_snapshot_trust | to_json }}"
        boundary: "{{ __fleet_aws_boundary or omit }}"
        create_instance_profile: false
        tags: "{{ __fleet_aws_tags }}"

    - name: Allow this role to take and delete snapshots
      amazon.aws.iam_policy:
        iam_type: role
        iam_name: "{{ __fleet_aws_role }}-snapshots"
        policy_name: snapshots
        policy_json: "{{ __fleet_aws_snapshot_policy | to_json }}"

- name: Schedule or end the daily snapshots of the volumes
  freehold.platform.aws_snapshots:
    region: "{{ fleet_aws_region }}"
    name: "{{ __fleet_aws_name }}"
    days: "{{ fleet_aws_snapshot_days }}"
    role: "{{ __fleet_aws_iam }}:role/{{ __fleet_aws_role }}-snapshots"
  # AWS may not know a new role everywhere yet.
  register: __fleet_aws_scheduled
  until: __fleet_aws_scheduled is succeeded
  retries: 3
  delay: 10
