import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { BASE } from '../../test/support/images.ts'
import { realCompose } from '../../test/support/real-compose.ts'
import { installCommand } from './installed-command.ts'
import { until } from './until.ts'

const run = promisify(execFile)
const WITHIN_MS = 120_000

export type ComposeProject = {
  name: string
  port: number
  file: string
  /** Changes a variable of the web service in the file. */
  changeWeb(): void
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

/** Exits as soon as it is stopped. */
export const idleService = { image: BASE, command: ['sleep', '1d'], stop_signal: 'SIGKILL' }

const HTTP_SERVER = String.raw`
  $SIG{PIPE} = 'IGNORE';
  $server = IO::Socket::INET->new(LocalPort => 80, Listen => 128, ReuseAddr => 1);
  while ($client = $server->accept) {
    1 while <$client> =~ /\S/;
    print $client "HTTP/1.0 200 OK\r\n\r\nok";
    close $client;
  }`

/** Serves HTTP on port 80. It starts at once, so that its own time does not flatter a ratio. */
export const httpService = {
  ...idleService,
  command: ['perl', '-MIO::Socket::INET', '-e', HTTP_SERVER.replaceAll('$', () => '$$')],
}

/** Writes a project of three services plus those in `more`. `web` is published at `port`. */
export const composeProject = (
  folder: string,
  { name, port, more = {} }: { name: string; port: number; more?: Record<string, object> },
  signal: AbortSignal,
): ComposeProject => {
  const cwd = join(folder, name)
  const file = join(cwd, 'compose.yaml')
  const command = installCommand(folder)
  let revision = 0
  const changeWeb = (): void => {
    const environment = [`REVISION=${revision++}`]
    const web = { ...httpService, environment, ports: [`${port}:80`], depends_on: ['db', 'cache'] }
    const services = { db: idleService, cache: idleService, web, ...more }
    writeFileSync(file, JSON.stringify({ name, services }))
  }
  mkdirSync(cwd)
  changeWeb()
  // Node.js reads these certificates at each start, and few users have the variable.
  const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env
  const inFolder = async (program: string, argv: readonly string[]): Promise<string> =>
    (await run(program, [...argv], { cwd, env, timeout: WITHIN_MS })).stdout
  return {
    name,
    port,
    file,
    changeWeb,
    serfnode: (...argv) => inFolder(process.execPath, [command, ...argv]),
    compose: async (...argv) => inFolder(await realCompose(), argv),
    untilResponds: () =>
      until('the web service responds', () => probe(port), {
        signal,
        withinMs: WITHIN_MS,
        everyMs: 5,
      }),
  }
}
