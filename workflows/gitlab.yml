# Deploys the default branch with Serfnode, and keeps a preview of each merge request on the cluster
# `staging`. Set these under Settings > CI/CD > Variables:
#
#   SERFNODE_URL        Serfnode's git URL, with #COMMIT of the version that your hosts run
#   PRODUCTION_HOSTS    logins to try in turn: root@203.0.113.11 root@203.0.113.12
#   STAGING_HOSTS       the same for staging; without it there are no previews
#   PREVIEW_DOMAIN      with preview.example.com, a preview is pr-42.preview.example.com
#   SSH_KNOWN_HOSTS     of the type File: the lines of ~/.ssh/known_hosts for all hosts
#   STAGING_SSH_KEY     of the type File: a private key without a passphrase
#   PRODUCTION_SSH_KEY  of the type File: another one. It is root on your hosts, so protect it
#
# Add the variables of your Compose file there too, for the environments `production` and `preview/*`.
# Previews need theirs unprotected.

.serfnode:
  stage: deploy
  image: node:24
  interruptible: false
  variables:
    PROJECT: "shop"
  before_script:
    - |
      URL=${SERFNODE_URL:?}
      (cd "$(mktemp -d)" && npm pack --allow-git=all "git+$URL" && npm install -g ./*.tgz)
    - |
      connect() {
        mkdir -p ~/.ssh
        { cat "${SSH_KNOWN_HOSTS:?}" && echo; } >>~/.ssh/known_hosts
        key=$(mktemp)
        { cat "$2" && echo; } >"$key"
        for host in $1; do
          serfnode context add "$host" --key "$key" && return
        done
        return 1
      }

.serfnode-preview:
  extends: .serfnode
  resource_group: serfnode-preview-$CI_MERGE_REQUEST_IID
  variables:
    CLUSTER: staging
    SITE: pr-$CI_MERGE_REQUEST_IID.$PREVIEW_DOMAIN
  rules:
    # Never for a fork: a Compose file can take over its hosts.
    - if: $CI_MERGE_REQUEST_IID && $STAGING_HOSTS && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID

deploy:
  extends: .serfnode
  resource_group: serfnode-production
  environment:
    name: production
  variables:
    CLUSTER: "shop"
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - connect "${PRODUCTION_HOSTS:?}" "${PRODUCTION_SSH_KEY:?}"
    - serfnode -c "$CLUSTER" up -p "$PROJECT" --build --wait-timeout 600

preview:
  extends: .serfnode-preview
  environment:
    name: preview/$CI_MERGE_REQUEST_IID
    url: https://pr-$CI_MERGE_REQUEST_IID.$PREVIEW_DOMAIN
    on_stop: remove-preview
  script:
    - ': "${PREVIEW_DOMAIN:?}"'
    - connect "$STAGING_HOSTS" "${STAGING_SSH_KEY:?}"
    - serfnode -c "$CLUSTER" up -p "$PROJECT-pr-$CI_MERGE_REQUEST_IID" --build --remove-orphans --wait-timeout 600

# GitLab runs it when the merge request is merged or closed.
remove-preview:
  extends: .serfnode-preview
  when: manual
  allow_failure: true
  needs: []
  environment:
    name: preview/$CI_MERGE_REQUEST_IID
    action: stop
  variables:
    # The branch may be gone.
    GIT_STRATEGY: none
  script:
    - connect "$STAGING_HOSTS" "${STAGING_SSH_KEY:?}"
    - serfnode -c "$CLUSTER" down -p "$PROJECT-pr-$CI_MERGE_REQUEST_IID" -v --remove-orphans --yes
