import { statSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { EngineAddress } from './address.ts'

export type SshAddress = Extract<EngineAddress, { type: 'ssh' }>

export type SshOptions = {
  /** A private key, besides those that ssh finds by itself. */
  key?: string
  /** Whether a host whose key nobody knows here is taken at its word. */
  acceptNew?: boolean
  /** Nobody is there to be asked for a password. */
  quiet?: boolean
  signal?: AbortSignal
}

const CONNECT_S = 10
/** Without a call for so long it ends by itself, should this program be killed. */
const PERSIST_S = 30

/**
 * Ssh refuses a configuration of another owner, as that of a home which is mounted into a container,
 * unless it is named.
 */
const foreignConfig = (): string[] => {
  const path = join(homedir(), '.ssh/config')
  const uid = statSync(path, { throwIfNoEntry: false })?.uid
  return uid === undefined || uid === 0 || uid === process.getuid?.() ? [] : ['-F', path]
}

const set = (options: Record<string, string | number>): string[] =>
  Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`])

const target = ({ host, user, port }: SshAddress): string[] => [
  ...(user ? ['-l', user] : []),
  ...(port ? ['-p', `${port}`] : []),
  '--',
  host,
]

/** What every ssh of one login has in common. */
const common = ({ key, acceptNew, quiet }: SshOptions): string[] => [
  ...foreignConfig(),
  '-T',
  ...(key ? ['-i', key] : []),
  ...set({
    ConnectTimeout: CONNECT_S,
    ServerAliveInterval: 10,
    ServerAliveCountMax: 3,
    ...(acceptNew && { StrictHostKeyChecking: 'accept-new' }),
    ...(quiet && { BatchMode: 'yes' }),
  }),
]

/** Logs in and goes into the background, where it serves others at the socket `control`. */
export const loginArgs = (to: SshAddress, options: SshOptions, control: string): string[] => [
  '-f',
  '-N',
  ...common(options),
  ...set({ ControlMaster: 'yes', ControlPath: control, ControlPersist: PERSIST_S }),
  ...target(to),
]

/** Says which key the host has, and does not log in. */
export const probeArgs = (to: SshAddress, options: SshOptions): string[] => [
  '-v',
  ...common({ ...options, quiet: true, acceptNew: false }),
  ...set({ StrictHostKeyChecking: 'yes', ControlPath: 'none' }),
  ...target(to),
  'true',
]

/** Runs `command` there, over the login that serves at `control`; asks nothing should that be gone. */
export const commandArgs = (
  to: SshAddress,
  options: SshOptions,
  control: string,
  command: readonly string[],
): string[] => [
  ...common({ ...options, quiet: true }),
  ...set({ ControlMaster: 'no', ControlPath: control }),
  ...target(to),
  ...command,
]

/** Docker's client there hands on its engine. */
export const dialStdio = ({ socket }: SshAddress): string[] => [
  'docker',
  ...(socket ? ['--host', `unix://${socket}`] : []),
  'system',
  'dial-stdio',
]

export const exitArgs = (to: SshAddress, control: string): string[] => [
  ...foreignConfig(),
  '-O',
  'exit',
  '-o',
  `ControlPath=${control}`,
  ...target(to),
]
