---
# Copy this job into your .gitlab-ci.yml. It needs two variables in the settings of your project:
# - FREEHOLD_DEPLOY_KEY, masked and protected: the secret that `freehold deploy-keys add` prints
# - FREEHOLD_SOURCE: where pip finds the version of Freehold that you use, such as git+https://HOST/freehold.git@COMMIT
release:
  stage: deploy
  image: docker:cli
  services: [docker:dind]
  variables:
    DOCKER_TLS_CERTDIR: /certs
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: production
  before_script:
    - apk add --quiet git openssh-client python3
  script:
    # A release needs no Ansible, whose installation would take a minute. The folder is outside of the build's context.
    - tools=$(mktemp -d)
    - python3 -m venv "$tools"
    - $tools/bin/pip install --quiet PyYAML jinja2 msgspec rich-click tzdata
    - $tools/bin/pip install --quiet --no-deps "$FREEHOLD_SOURCE"
    - $tools/bin/freehold release
