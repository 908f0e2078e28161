import { type ChildProcess, spawn } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { DIST } from '../../../scripts/setup/paths.ts'
import type { ProcessResult } from '../../../scripts/setup/run.ts'
import { programOnTerminal } from '../terminal.ts'
import { enterHostArgs } from './engine.ts'
import type { LabHost } from './host.ts'
import { hostEnv } from './programs.ts'

const cliCommand = (argv: readonly string[], env: Record<string, string>): string[] => {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  // The lab's DOCKER_HOST would hide contexts, and this machine's certificates only slow down the start.
  const unset = ['-u', 'DOCKER_HOST', '-u', 'NODE_EXTRA_CA_CERTS']
  return ['env', ...unset, ...variables, 'node', join(DIST, 'cli.cjs'), ...argv]
}

/** Runs the bundled CLI on a host, which saves the second that a checkout's wrapper needs to start. */
export const commandOn = (
  host: LabHost,
  argv: readonly string[],
  env: Record<string, string> = {},
  timeoutMs?: number,
): Promise<ProcessResult> => host.tryExec(cliCommand(argv, env), timeoutMs ? { timeoutMs } : {})

/** Spawns the CLI on a host, where it runs until the host is switched off. */
export const spawnCommand = async (
  host: LabHost,
  argv: readonly string[],
  env: Record<string, string>,
) =>
  spawn('nsenter', [...enterHostArgs(await host.pid()), ...cliCommand(argv, env)], {
    env: { ...process.env, ...hostEnv() },
  })

/** Signals the CLI of `spawnCommand`, which is the child of an `nsenter` that passes no signal on. */
export const signalCommand = async (
  { pid }: ChildProcess,
  signal: NodeJS.Signals,
): Promise<void> => {
  const child = Number(await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8'))
  if (!(child > 0)) throw new Error('the command is not running')
  process.kill(child, signal)
}

/** Runs the CLI on a terminal of a host. */
export const commandOnTerminal = (
  host: LabHost,
  argv: readonly string[],
  env: Record<string, string> = {},
) => terminalOnHost(host, cliCommand(argv, env))

/** Runs any program on a terminal of a host. */
export const terminalOnHost = async (host: LabHost, line: readonly string[]) =>
  programOnTerminal(['nsenter', ...enterHostArgs(await host.pid()), ...line], {
    columns: 100,
    rows: 24,
  })
