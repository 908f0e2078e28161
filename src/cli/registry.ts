// All commands by name. Each is loaded only when it is called, to keep startup fast. A name with a
// space is a subcommand. `help/groups.ts` arranges them for `--help` and the reference page.

import type { CommandLoader } from './command.ts'
import { COMPOSE_COMMANDS } from './compose/registry.ts'

const identityCommands = () => import('./commands/cluster/host-identity.ts')
const contextCommands = () => import('./commands/cluster/context-clusters.ts')
const backupCommands = () => import('./commands/app/backup.ts')
const hostCommands = () => import('./commands/cluster/host.ts')

const CURRENT_COMMANDS = {
  up: async () => (await import('./commands/app/up.ts')).up,
  down: async () => (await import('./commands/app/down.ts')).down,
  scale: async () => (await import('./commands/app/scale.ts')).scale,
  history: async () => (await import('./commands/app/history.ts')).history,
  rollback: async () => (await import('./commands/app/rollback.ts')).rollback,
  start: async () => (await import('./commands/app/start.ts')).start,
  stop: async () => (await import('./commands/app/stop.ts')).stop,
  restart: async () => (await import('./commands/app/restart.ts')).restart,
  exec: async () => (await import('./commands/app/exec.ts')).exec,
  forward: async () => (await import('./commands/app/forward.ts')).forward,
  config: async () => (await import('./commands/app/config.ts')).config,
  'jobs ls': async () => (await import('./commands/app/jobs.ts')).jobsLs,
  'jobs run': async () => (await import('./commands/app/jobs.ts')).jobsRun,
  'backup ls': async () => (await backupCommands()).backupLs,
  'backup now': async () => (await backupCommands()).backupNow,
  'backup restore': async () => (await backupCommands()).backupRestore,

  'host ls': async () => (await hostCommands()).hostLs,
  'host add': async () => (await import('./commands/cluster/host-add.ts')).hostAdd,
  'host rm': async () => (await import('./commands/cluster/host-rm.ts')).hostRm,
  'host drain': async () => (await hostCommands()).hostDrain,
  'host undrain': async () => (await hostCommands()).hostUndrain,
  'host reboot': async () => (await import('./commands/cluster/host-reboot.ts')).hostReboot,
  'host label': async () => (await hostCommands()).hostLabel,
  'host address': async () => (await import('./commands/cluster/host-address.ts')).hostAddress,
  'host set': async () => (await import('./commands/cluster/host-settings.ts')).hostSet,
  'host settings': async () => (await import('./commands/cluster/host-settings.ts')).hostSettings,
  'host reset': async () => (await identityCommands()).hostReset,
  'host takeover': async () => (await identityCommands()).hostTakeover,
  upgrade: async () => (await import('./commands/cluster/upgrade.ts')).upgrade,
  leave: async () => (await import('./commands/cluster/leave.ts')).leave,
  rebalance: async () => (await import('./commands/cluster/rebalance.ts')).rebalance,
  'what-if': async () => (await import('./commands/cluster/what-if.ts')).whatIf,
  move: async () => (await import('./commands/cluster/move.ts')).move,
  promote: async () => (await import('./commands/cluster/move.ts')).promote,
  'volume ls': async () => (await import('./commands/cluster/volume.ts')).volumeLs,
  'volume rm': async () => (await import('./commands/cluster/volume.ts')).volumeRm,
  'volume export': async () => (await import('./commands/cluster/volume-archives.ts')).volumeExport,
  'volume import': async () => (await import('./commands/cluster/volume-archives.ts')).volumeImport,
  'volume copy': async () => (await import('./commands/cluster/volume.ts')).volumeCopy,
  'volume convert': async () =>
    (await import('./commands/cluster/volume-convert.ts')).volumeConvert,
  'volume accept': async () => (await import('./commands/cluster/volume.ts')).volumeAccept,
  'volume forget': async () => (await import('./commands/cluster/volume.ts')).volumeForget,
  token: async () => (await import('./commands/cluster/token.ts')).token,
  keys: async () => (await import('./commands/cluster/keys.ts')).keys,
  kv: async () => (await import('./commands/cluster/kv.ts')).kv,
  'context ls': async () => (await import('./commands/cluster/context.ts')).contextLs,
  'context add': async () => (await contextCommands()).contextAdd,
  'context use': async () => (await contextCommands()).contextUse,
  'context rm': async () => (await contextCommands()).contextRm,

  init: async () => (await import('./commands/node/init.ts')).init,
  validate: async () => (await import('./commands/node/validate.ts')).validate,
  build: async () => (await import('./commands/node/build.ts')).build,
  run: async () => (await import('./commands/node/run.ts')).run,
  deploy: async () => (await import('./commands/node/deploy.ts')).deploy,
  drain: async () => (await import('./commands/node/drain.ts')).drain,
  undrain: async () => (await import('./commands/node/drain.ts')).undrain,
  rm: async () => (await import('./commands/node/rm.ts')).rm,
  gc: async () => (await import('./commands/node/gc.ts')).gc,
  event: async () => (await import('./commands/node/event.ts')).event,
  query: async () => (await import('./commands/node/query.ts')).query,
  lead: async () => (await import('./commands/node/lead.ts')).lead,

  ps: async () => (await import('./commands/inspect/ps.ts')).ps,
  top: async () => (await import('./commands/inspect/top.ts')).top,
  logs: async () => (await import('./commands/inspect/logs.ts')).logs,
  status: async () => (await import('./commands/inspect/status.ts')).status,
  doctor: async () => (await import('./commands/inspect/doctor.ts')).doctor,
  members: async () => (await import('./commands/inspect/members.ts')).members,
  explain: async () => (await import('./commands/inspect/explain.ts')).explain,
  events: async () => (await import('./commands/inspect/events.ts')).events,
  handlers: async () => (await import('./commands/inspect/handlers.ts')).handlers,
  'alerts ls': async () => (await import('./commands/inspect/alerts.ts')).alertsLs,
  'alerts test': async () => (await import('./commands/inspect/alerts.ts')).alertsTest,
  'ingress ls': async () => (await import('./commands/inspect/ingress.ts')).ingressLs,
  'ingress root': async () => (await import('./commands/inspect/ingress.ts')).ingressRoot,
  open: async () => (await import('./commands/inspect/open.ts')).open,

  'plugin install': async () => (await import('./commands/plugin.ts')).pluginInstall,
  'plugin rm': async () => (await import('./commands/plugin.ts')).pluginRm,
  completion: async () => (await import('./commands/completion.ts')).completion,
  version: async () => (await import('./commands/version.ts')).version,
} satisfies Record<string, CommandLoader>

export type CommandName = keyof typeof CURRENT_COMMANDS

/** Short forms of commands. */
export const ALIASES: Readonly<Record<string, CommandName>> = {
  forget: 'host rm',
  label: 'host label',
  hosts: 'context ls',
}

/** The words that only introduce subcommands, with their summaries. */
export const PARENT_COMMANDS: Readonly<Record<string, string>> = {
  compose: 'a drop-in for docker compose that acts on all hosts',
  host: 'manage the machines that share the services',
  volume: 'manage the volumes of services on all hosts',
  context: 'manage the clusters and Docker engines that you can choose by name',
  plugin: 'use Serfnode as docker serfnode, or as docker compose',
  jobs: 'list the scheduled jobs, or run one now',
  backup: 'list, take or restore the off-site backups of a project',
  ingress: 'list the URLs and their certificates, or print the local root certificate',
  alerts: 'list what is wrong, or test the receivers of alerts',
}

/** What a parent command runs without a subcommand. */
export const DEFAULT_SUBCOMMANDS: readonly string[] = [
  'jobs ls',
  'backup ls',
  'alerts ls',
  'ingress ls',
]

export const COMMANDS: Readonly<Record<string, CommandLoader>> = {
  ...CURRENT_COMMANDS,
  ...Object.fromEntries(
    Object.entries(COMPOSE_COMMANDS).map(([name, load]) => [`compose ${name}`, load]),
  ),
  ...Object.fromEntries(
    Object.entries(ALIASES).map(([alias, name]) => [alias, CURRENT_COMMANDS[name]]),
  ),
}

/** `host` for `host ls`. */
export const topLevelName = (name: string): string => name.replace(/ .*/, '')
