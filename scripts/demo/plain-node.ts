import type { DemoNode } from './demo.ts'

/**
 * Makes nodes of one cluster that are started by a plain `docker run`, as the pages show it. `label`:
 * where their images have none by which the demo knows its containers.
 */
export const plainNode =
  ({ cluster, label }: { cluster: string; label?: string }) =>
  (name: string, image: string, port?: DemoNode['port']): DemoNode => ({
    name,
    image,
    ...(port ? { port } : {}),
    run: async ({ socket }, host) => {
      const args = [
        'run',
        '-d',
        '--name',
        name,
        ...(label === undefined ? [] : ['--label', label]),
        '-v',
        `${socket}:/var/run/docker.sock`,
        '-e',
        `SERFNODE_CLUSTER=${cluster}`,
        ...(port && host ? ['-p', `${host}:${port.inside}`] : []),
        image,
      ]
      return { args, lines: [['docker', ...args].join(' ')] }
    },
  })
