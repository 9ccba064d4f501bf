---
name: Release with Freehold
description: Build an application, and release it on your servers with a deploy key.

inputs:
  key:
    description: The secret that `freehold deploy-keys add` prints.
    required: true
  folder:
    description: Folder with the Compose file.
    default: .
  image:
    description: For a key of services, the image that an earlier step has built.
    default: ""
  only-images:
    description: With `true`, release the images although more has changed in the Compose files.
    default: "false"
  canary:
    description: With `true`, try the images on one host first.
    default: "false"
  engine:
    description: docker or podman.
    default: docker

runs:
  using: composite
  steps:
    - name: Get Python
      id: python
      uses: actions/setup-python@v6
      with:
        python-version: "3.15"
        update-environment: false

    # A release needs no Ansible, whose installation would take a minute.
    - name: Install Freehold
      shell: bash
      env:
        PYTHON: ${{ steps.python.outputs.python-path }}
      run: |
        "$PYTHON" -m venv "$RUNNER_TEMP/freehold"
        "$RUNNER_TEMP/freehold/bin/pip" install --quiet PyYAML jinja2 msgspec rich-click tzdata
        "$RUNNER_TEMP/freehold/bin/pip" install --quiet --no-deps "$GITHUB_ACTION_PATH/../.."

    - name: Release
      shell: bash
      working-directory: ${{ inputs.folder }}
      env:
        FREEHOLD_DEPLOY_KEY: ${{ inputs.key }}
        FREEHOLD_ENGINE: ${{ inputs.engine }}
        RELEASE_IMAGE: ${{ inputs.image }}
        RELEASE_ONLY_IMAGES: ${{ inputs.only-images }}
        RELEASE_CANARY: ${{ inputs.canary }}
      run: |
        options=(--image="$RELEASE_IMAGE")
        if [ "$RELEASE_ONLY_IMAGES" = true ]; then options+=(--only-images); fi
        if [ "$RELEASE_CANARY" = true ]; then options+=(--canary); fi
        "$RUNNER_TEMP/freehold/bin/freehold" release "${options[@]}"
