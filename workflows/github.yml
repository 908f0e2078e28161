# Deploys the default branch with Serfnode, and keeps a preview of each pull request on the cluster
# `staging`. Set these under Settings > Secrets and variables > Actions:
#
#   variable  SERFNODE_URL        Serfnode's git URL, with #COMMIT of the version that your hosts run
#   variable  PRODUCTION_HOSTS    logins to try in turn: root@203.0.113.11 root@203.0.113.12
#   variable  STAGING_HOSTS       the same for staging; without it there are no previews
#   variable  PREVIEW_DOMAIN      with preview.example.com, a preview is pr-42.preview.example.com
#   secret    SSH_KNOWN_HOSTS     the lines of ~/.ssh/known_hosts for all hosts
#   secret    STAGING_SSH_KEY     a private key without a passphrase
#   secret    PRODUCTION_SSH_KEY  another one. It is root on your hosts, and any branch can read a secret of
#                                 the repository: put it into the environment `production`, and limit
#                                 that to the default branch
#
# A private repository on the free plan has no environments. Make that key a secret of the repository
# there, and remove the line `environment`. Whoever may push a branch is then root on production, so let
# others work in forks.
name: serfnode

on:
  push:
    branches: [main, master]
  pull_request:
    types: [opened, synchronize, reopened, closed]
  # Closing a pull request that has conflicts starts no workflow, so its preview goes at night.
  schedule:
    - cron: "17 4 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  PROJECT: "shop"

jobs:
  deploy:
    if: github.event_name == 'push' && github.ref_name == github.event.repository.default_branch
    runs-on: ubuntu-24.04
    environment: production
    concurrency:
      group: serfnode-production
      cancel-in-progress: false
    env:
      CLUSTER: "shop"
    steps:
      - &checkout
        uses: actions/checkout@v5
        with:
          persist-credentials: false
      - &node
        uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - &install
        name: Install Serfnode
        env:
          URL: ${{ vars.SERFNODE_URL }}
        run: |
          : "${URL:?set SERFNODE_URL}"
          (cd "$(mktemp -d)" && npm pack --allow-git=all "git+$URL" && npm install -g ./*.tgz)
      - name: Connect
        env:
          HOSTS: ${{ vars.PRODUCTION_HOSTS }}
          SSH_KEY: ${{ secrets.PRODUCTION_SSH_KEY }}
          SSH_KNOWN_HOSTS: ${{ secrets.SSH_KNOWN_HOSTS }}
        run: &connect |
          umask 077
          mkdir -p ~/.ssh
          printf '%s\n' "${SSH_KNOWN_HOSTS:?}" >>~/.ssh/known_hosts
          printf '%s\n' "${SSH_KEY:?}" >"$RUNNER_TEMP/ssh-key"
          for host in ${HOSTS:?}; do
            serfnode context add "$host" --key "$RUNNER_TEMP/ssh-key" && exit
          done
          exit 1
      - name: Deploy
        # Add the variables of your Compose file:
        # env:
        #   SITE: shop.example.com
        #   DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
        run: serfnode -c "$CLUSTER" up -p "$PROJECT" --build --wait-timeout 600

  preview:
    # Never for a fork: a Compose file can take over its hosts. Dependabot gets no secrets.
    if: >-
      github.event_name == 'pull_request' && github.event.action != 'closed' &&
      vars.STAGING_HOSTS != '' &&
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.actor != 'dependabot[bot]'
    runs-on: ubuntu-24.04
    concurrency: &one-at-a-time
      group: serfnode-preview-${{ github.event.pull_request.number }}
      cancel-in-progress: false
    env: &preview
      CLUSTER: staging
      NUMBER: ${{ github.event.pull_request.number }}
    steps:
      - *checkout
      - *node
      - *install
      - &connect-to-staging
        name: Connect
        env:
          HOSTS: ${{ vars.STAGING_HOSTS }}
          SSH_KEY: ${{ secrets.STAGING_SSH_KEY }}
          SSH_KNOWN_HOSTS: ${{ secrets.SSH_KNOWN_HOSTS }}
        run: *connect
      - name: Deploy the preview
        # Add the variables of your Compose file, with other values than those of production.
        env:
          PREVIEW_DOMAIN: ${{ vars.PREVIEW_DOMAIN }}
        run: |
          export SITE="pr-$NUMBER.${PREVIEW_DOMAIN:?}"
          serfnode -c "$CLUSTER" up -p "$PROJECT-pr-$NUMBER" --build --remove-orphans --wait-timeout 600
          echo "Preview: https://$SITE" >>"$GITHUB_STEP_SUMMARY"

  remove-preview:
    if: >-
      github.event_name == 'pull_request' && github.event.action == 'closed' &&
      vars.STAGING_HOSTS != '' &&
      github.event.pull_request.head.repo.full_name == github.repository &&
      github.actor != 'dependabot[bot]'
    runs-on: ubuntu-24.04
    concurrency: *one-at-a-time
    env: *preview
    steps:
      - *node
      - *install
      - *connect-to-staging
      - name: Remove the preview and its volumes
        run: serfnode -c "$CLUSTER" down -p "$PROJECT-pr-$NUMBER" -v --remove-orphans --yes

  remove-closed-previews:
    if: >-
      (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') &&
      vars.STAGING_HOSTS != ''
    runs-on: ubuntu-24.04
    permissions:
      pull-requests: read
    env:
      CLUSTER: staging
    steps:
      - *node
      - *install
      - *connect-to-staging
      - name: Remove the previews of closed pull requests
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
        run: |
          projects=$(serfnode -c "$CLUSTER" compose ls --all --quiet)
          for project in $projects; do
            number=${project#"$PROJECT-pr-"}
            case $number in "$project" | *[!0-9]*) continue ;; esac
            state=$(gh api "repos/$GH_REPO/pulls/$number" --jq .state)
            [ "$state" != closed ] || serfnode -c "$CLUSTER" down -p "$project" -v --remove-orphans --yes
          done
