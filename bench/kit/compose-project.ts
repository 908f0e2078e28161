import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { DIST } from '../../scripts/setup/paths.ts'
import { IMAGE } from '../../test/support/images.ts'
import { realCompose } from '../../test/support/real-compose.ts'
import { until } from './until.ts'

const run = promisify(execFile)
const NODE = '/usr/local/bin/node'
const WITHIN_MS = 120_000

export type ComposeProject = {
  name: string
  port: number
  /** Runs `serfnode` in the project's folder. */
  serfnode(...argv: string[]): Promise<string>
  /** Runs Docker Compose in the project's folder. */
  compose(...argv: string[]): Promise<string>
  /** Waits until the web service responds, and returns the time in Unix ms. */
  untilResponds(): Promise<number>
}

const probe = (port: number): Promise<number | undefined> =>
  new Promise((resolve) => {
    const fail = () => resolve(undefined)
    const request = get({ port, agent: false, timeout: 200 }, (response) => {
      response
        .resume()
        .on('end', () => resolve(response.statusCode === 200 ? Date.now() : undefined))
    })
    // A proxy may accept the connection before a backend is ready.
    request
      .on('timeout', () => request.destroy())
      .on('error', fail)
      .on('close', fail)
  })

/** Sends one request without a timeout, and reports whether it succeeded. */
export const requestSucceeds = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    get({ port, agent: false }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode === 200))
    }).on('error', () => resolve(false))
  })

const app = (script: string) => ({
  image: IMAGE,
  entrypoint: [NODE, '-e', script],
  stop_signal: 'SIGKILL',
})

/** A service that serves HTTP on port 80. */
export const httpService = app("require('http').createServer((_, to) => to.end('ok')).listen(80)")

/** Writes a project of three services plus those in `more`. `web` is published at `port`. */
export const composeProject = (
  folder: string,
  { name, port, more = {} }: { name: string; port: number; more?: Record<string, object> },
  signal: AbortSignal,
): ComposeProject => {
  const cwd = join(folder, name)
  const services = {
    db: app('setInterval(() => {}, 1e6)'),
    cache: app('setInterval(() => {}, 1e6)'),
    web: { ...httpService, ports: [`${port}:80`], depends_on: ['db', 'cache'] },
    ...more,
  }
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name, services }))
  // Node.js reads these certificates at each start, and few users have the variable.
  const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env
  const inFolder = async (command: string, argv: readonly string[]): Promise<string> =>
    (await run(command, [...argv], { cwd, env, timeout: WITHIN_MS })).stdout
  return {
    name,
    port,
    serfnode: (...argv) => inFolder(process.execPath, [join(DIST, 'cli.cjs'), ...argv]),
    compose: async (...argv) => inFolder(await realCompose(), argv),
    untilResponds: () =>
      until('the web service responds', () => probe(port), {
        signal,
        withinMs: WITHIN_MS,
        everyMs: 5,
      }),
  }
}
