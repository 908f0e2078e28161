import { docker } from './docker.ts'

const NODES = ['ipython1', 'ipython2', 'rabbit']
const CHILDREN = ['ipython_app_ipython1', 'ipython_app_ipython2', 'rabbitmq_app_rabbit']

/** Existing containers with the demo's names. They may belong to a demo that somebody is running. */
export const existingDemoContainers = async (): Promise<string[]> => {
  const filters = [...NODES, ...CHILDREN].flatMap((name) => ['--filter', `name=^/${name}$`])
  const names = await docker('ps', '-a', '--format', '{{.Names}}', ...filters)
  return names.split('\n').filter(Boolean).sort()
}
