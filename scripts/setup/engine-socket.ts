import { request } from 'node:http'
import { tryRun } from './run.ts'

type EngineState =
  | { type: 'ready' }
  | { type: 'denied' }
  | { type: 'absent' }
  | { type: 'silent'; reason: string }

/** Pings the engine at a unix socket, for at most two seconds. */
export const probeEngine = (socketPath: string): Promise<EngineState> =>
  new Promise((resolve) => {
    const ping = request({ socketPath, path: '/_ping', timeout: 2_000 }, (response) => {
      response.resume()
      resolve(
        response.statusCode === 200
          ? { type: 'ready' }
          : { type: 'silent', reason: `it answers ${response.statusCode}` },
      )
    })
    ping.on('timeout', () => ping.destroy(new Error('no answer in 2 s')))
    ping.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') resolve({ type: 'absent' })
      else if (error.code === 'EACCES' || error.code === 'EPERM') resolve({ type: 'denied' })
      else resolve({ type: 'silent', reason: error.message })
    })
    ping.end()
  })

/** The engine that the `docker` command would use: DOCKER_HOST, then its context, then the default socket. */
export const findEngineHost = async (env: NodeJS.ProcessEnv): Promise<string> => {
  if (env['DOCKER_HOST']) return env['DOCKER_HOST']
  const format = '{{.Endpoints.docker.Host}}'
  const context = await tryRun('docker', ['context', 'inspect', '--format', format], {
    timeoutMs: 10_000,
  }).catch(() => undefined)
  const host = context?.code === 0 ? context.stdout.trim() : ''
  return host === '' ? 'unix:///var/run/docker.sock' : host
}
