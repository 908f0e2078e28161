import type { DemoNode } from './demo.ts'

/**
 * Defines nodes of one cluster that are started with a plain `docker run`, as in the docs. `label` is for
 * images that lack the label by which the demo recognizes its containers.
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
