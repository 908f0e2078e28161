// Services for the files of sequences. `V=2 compose up` sees a changed file.
import { BASE } from '../../images.ts'

/** A service that runs a shell script. */
export const script = (text: string, keys: object = {}): object => ({
  image: BASE,
  init: true,
  labels: { version: `\${V:-1}` },
  command: ['sh', '-c', text],
  ...keys,
})

/** Prints a line to each stream, and runs until it is stopped. */
export const server = (keys: object = {}): object =>
  script('echo @err >&2; echo @out; exec sleep infinity', keys)

/** Ignores SIGTERM, so only a timeout from the command line or a kill ends it in time. */
export const stubborn = (keys: object = {}): object =>
  script('trap "echo @term" TERM; echo @out; while :; do sleep 600 & wait; done', {
    stop_grace_period: '10m',
    ...keys,
  })

export const after = (service: string, condition: string): object => ({
  depends_on: { [service]: { condition: `service_${condition}` } },
})

export const healthcheck = (test: string): object => ({
  healthcheck: { test, interval: '1s', retries: 600 },
})

/** A service with `build`, whose image has the version. */
export const built = (): object =>
  server({ image: undefined, labels: undefined, build: { context: '.', args: [`V=\${V:-1}`] } })

export const DOCKERFILE = `FROM ${BASE}\nARG V\nLABEL version=$V\n`
