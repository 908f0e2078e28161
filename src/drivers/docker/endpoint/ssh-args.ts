import { statSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import type { EngineAddress } from './address.ts'

export type SshAddress = Extract<EngineAddress, { type: 'ssh' }>

export type SshOptions = {
  /** A private key, in addition to those that ssh finds itself. */
  key?: string
  /** Trust the key of an unknown host on first use. */
  acceptNew?: boolean
  /** Never prompt for a password. */
  quiet?: boolean
  /** How often ssh asks a silent host whether it is still there. */
  aliveIntervalS?: number
  signal?: AbortSignal
}

const CONNECT_TIMEOUT_S = 10
/** The master connection exits after this idle time, in case this program is killed. */
const PERSIST_S = 30

/**
 * ssh refuses a config file with another owner, as in a home directory mounted into a container,
 * unless it is passed with -F.
 */
const configFileArgs = (): string[] => {
  const path = join(homedir(), '.ssh/config')
  const uid = statSync(path, { throwIfNoEntry: false })?.uid
  return uid === undefined || uid === 0 || uid === process.getuid?.() ? [] : ['-F', path]
}

const optionArgs = (options: Record<string, string | number>): string[] =>
  Object.entries(options).flatMap(([name, value]) => ['-o', `${name}=${value}`])

const destinationArgs = ({ host, user, port }: SshAddress): string[] => [
  ...(user ? ['-l', user] : []),
  ...(port ? ['-p', `${port}`] : []),
  '--',
  host,
]

/** The arguments shared by every ssh process of one login. */
const commonArgs = ({ key, acceptNew, quiet, aliveIntervalS = 10 }: SshOptions): string[] => [
  ...configFileArgs(),
  '-T',
  ...(key ? ['-i', key] : []),
  ...optionArgs({
    ConnectTimeout: CONNECT_TIMEOUT_S,
    ServerAliveInterval: aliveIntervalS,
    ServerAliveCountMax: 3,
    ...(acceptNew && { StrictHostKeyChecking: 'accept-new' }),
    ...(quiet && { BatchMode: 'yes' }),
  }),
]

/** Logs in and goes into the background as the master connection at the socket `control`. */
export const loginArgs = (address: SshAddress, options: SshOptions, control: string): string[] => [
  '-f',
  '-N',
  ...commonArgs(options),
  ...optionArgs({ ControlMaster: 'yes', ControlPath: control, ControlPersist: PERSIST_S }),
  ...destinationArgs(address),
]

/** Prints the host's key without logging in. */
export const probeArgs = (address: SshAddress, options: SshOptions): string[] => [
  '-v',
  ...commonArgs({ ...options, quiet: true, acceptNew: false }),
  ...optionArgs({ StrictHostKeyChecking: 'yes', ControlPath: 'none' }),
  ...destinationArgs(address),
  'true',
]

/** Runs `command` over the master connection at `control`. Never prompts, even if that has exited. */
export const commandArgs = (
  address: SshAddress,
  options: SshOptions,
  control: string,
  command: readonly string[],
): string[] => [
  ...commonArgs({ ...options, quiet: true }),
  ...optionArgs({ ControlMaster: 'no', ControlPath: control }),
  ...destinationArgs(address),
  ...command,
]

/** The remote command that connects stdio to the host's engine. */
export const dialStdio = ({ socket }: SshAddress): string[] => [
  'docker',
  ...(socket ? ['--host', `unix://${socket}`] : []),
  'system',
  'dial-stdio',
]

/** Prints the configuration that applies to `address`. */
export const configArgs = (address: SshAddress): string[] => [
  ...configFileArgs(),
  '-G',
  ...destinationArgs(address),
]

export const exitArgs = (address: SshAddress, control: string): string[] => [
  ...configFileArgs(),
  '-O',
  'exit',
  '-o',
  `ControlPath=${control}`,
  ...destinationArgs(address),
]
