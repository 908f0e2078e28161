import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { localRegistryLogins } from '../../../src/connect/engine/connect.ts'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { type CliResult, serfnode } from '../../cli/harness.ts'
import { docker, TEST_PREFIX, tryDocker } from '../../support/docker.ts'

/** A folder for Compose projects that are built on one engine. `close` removes it and their images. */
export const openBuildFixture = async (name: string, socketPath = '/var/run/docker.sock') => {
  const project = `${TEST_PREFIX}${name}`
  const root = await mkdtemp(join(tmpdir(), `${project}-`))
  const host = ['-H', `unix://${socketPath}`]
  let count = 0
  let dir = root

  const write = async (files: Record<string, string | object>): Promise<void> => {
    for (const [file, content] of Object.entries(files)) {
      await mkdir(dirname(join(dir, file)), { recursive: true })
      await writeFile(
        join(dir, file),
        typeof content === 'string' ? content : JSON.stringify(content),
      )
    }
  }
  const tryCompose = (
    argv: string[],
    variables: NodeJS.ProcessEnv = {},
    signal?: AbortSignal,
  ): Promise<CliResult> => {
    const env = { PATH: process.env['PATH'], DOCKER_CONFIG: join(dir, 'docker'), ...variables }
    const logins = localRegistryLogins(env)
    const connect = async () => connectDocker({ socketPath, timeoutMs: 60_000, logins })
    return serfnode(['compose', '-p', project, ...argv], {
      cwd: dir,
      env,
      docker: connect,
      ...(signal && { signal }),
    })
  }
  return {
    project,
    path: (file = ''): string => join(dir, file),
    write,
    /** Begins a project in a new folder. `docker/config.json` is the Docker CLI's configuration. */
    begin: async (file: object, files: Record<string, string | object> = {}): Promise<void> => {
      dir = join(root, String(++count))
      await write({ 'compose.yaml': file, ...files })
    },
    tryCompose,
    /** Runs a command that has to succeed, and returns all that it printed. */
    compose: async (argv: string[], variables?: NodeJS.ProcessEnv): Promise<string> => {
      const { code, stdout, stderr } = await tryCompose(argv, variables)
      assert.equal(code, 0, stderr)
      return stdout + stderr
    },
    docker: (...args: string[]): Promise<string> => docker(...host, ...args),
    /** The output of a shell command in the image of a service. */
    run: (service: string, script: string): Promise<string> =>
      docker(
        ...host,
        'run',
        '--rm',
        '--network',
        'none',
        `${project}-${service}`,
        'sh',
        '-c',
        script,
      ),
    close: async (): Promise<void> => {
      const format = ['--format', '{{.Repository}}:{{.Tag}}']
      const { stdout } = await tryDocker([...host, 'images', ...format, `${project}-*`])
      await tryDocker([...host, 'rmi', '-f', ...stdout.split('\n').filter(Boolean)])
      await rm(root, { recursive: true, force: true })
    },
  }
}

export type BuildFixture = Awaited<ReturnType<typeof openBuildFixture>>
