import { stringify } from 'yaml'
import { httpService, idleService } from '../kit/compose-project.ts'

/** Prints 200 lines, and then waits. */
const WORKER = ['sh', '-c', 'seq -f "job %g is done" 200; exec sleep 1d']

/** A Compose file whose service `web` has the variable REVISION, and is published at `port`. */
export const sampleApp = (services: number, port: number): string => {
  const common = (name: string) => ({
    restart: 'unless-stopped',
    environment: { NAME: name, LOG_LEVEL: `\${LOG_LEVEL:-info}` },
    labels: { 'com.example.team': 'orders' },
  })
  const workers = Array.from({ length: services - 1 }, (_, index) => `worker${index + 1}`).map(
    (name) => [name, { ...idleService, ...common(name), command: WORKER }],
  )
  const web = {
    ...httpService,
    ports: [`${port}:80`],
    environment: { REVISION: `\${REVISION:-0}` },
    volumes: ['files:/files'],
  }
  const file = { services: { web, ...Object.fromEntries(workers) }, volumes: { files: {} } }
  return stringify(file, { aliasDuplicateObjects: false })
}
