// The commands of `serfnode compose` by name, and those of Compose that Serfnode lacks.

import type { CommandLoader } from '../command.ts'

/** In alphabetical order, which is the order of the help. */
export const COMPOSE_COMMANDS: Readonly<Record<string, CommandLoader>> = {
  build: async () => (await import('../commands/compose/build.ts')).composeBuild,
  config: async () => (await import('../commands/compose/config.ts')).composeConfig,
  cp: async () => (await import('../commands/compose/cp.ts')).composeCp,
  create: async () => (await import('../commands/compose/create.ts')).composeCreate,
  down: async () => (await import('../commands/compose/down.ts')).composeDown,
  events: async () => (await import('../commands/compose/events.ts')).composeEvents,
  exec: async () => (await import('../commands/compose/exec.ts')).composeExec,
  images: async () => (await import('../commands/compose/images.ts')).composeImages,
  kill: async () => (await import('../commands/compose/kill.ts')).composeKill,
  logs: async () => (await import('../commands/compose/logs.ts')).composeLogs,
  ls: async () => (await import('../commands/compose/ls.ts')).composeLs,
  pause: async () => (await import('../commands/compose/pause.ts')).composePause,
  port: async () => (await import('../commands/compose/port.ts')).composePort,
  ps: async () => (await import('../commands/compose/ps.ts')).composePs,
  pull: async () => (await import('../commands/compose/pull.ts')).composePull,
  push: async () => (await import('../commands/compose/push.ts')).composePush,
  restart: async () => (await import('../commands/compose/restart.ts')).composeRestart,
  rm: async () => (await import('../commands/compose/rm.ts')).composeRm,
  run: async () => (await import('../commands/compose/run.ts')).composeRun,
  scale: async () => (await import('../commands/compose/scale.ts')).composeScale,
  start: async () => (await import('../commands/compose/start.ts')).composeStart,
  stats: async () => (await import('../commands/compose/stats.ts')).composeStats,
  stop: async () => (await import('../commands/compose/stop.ts')).composeStop,
  top: async () => (await import('../commands/compose/top.ts')).composeTop,
  unpause: async () => (await import('../commands/compose/unpause.ts')).composeUnpause,
  up: async () => (await import('../commands/compose/up.ts')).composeUp,
  version: async () => (await import('../commands/compose/version.ts')).composeVersion,
  volumes: async () => (await import('../commands/compose/volumes.ts')).composeVolumes,
  wait: async () => (await import('../commands/compose/wait.ts')).composeWait,
}

const withDocker = (command: string): string =>
  `find the container and its host with compose ps, and there use: docker ${command}`

/** Each with what to use instead. */
export const UNSUPPORTED_COMMANDS: Readonly<Record<string, string>> = {
  attach: 'for the output use: compose logs -f; for a shell: compose exec',
  bridge: 'it only converts files, so use the real Compose',
  commit: withDocker('commit CONTAINER'),
  export: withDocker('export CONTAINER'),
  publish: 'it only uploads files, so use the real Compose',
  watch: 'bind-mount the sources, or after each change use: compose up -d --build',
}
