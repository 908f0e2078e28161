import { join } from 'node:path'
import { ensureBuilt } from './build.ts'
import { type DockerCli, imageId } from './docker.ts'
import { ROOT } from './paths.ts'
import type { Steps } from './steps.ts'

/** A folder of examples/ and its images. Each image is built from a subfolder. */
export type Example = {
  folder: string
  /** Ordinary images that the nodes wrap: the subfolder by image name. */
  wrapped: Record<string, string>
  /** Node images, with the images that they wrap. */
  nodes: Record<string, { folder: string; wraps: string[] }>
  /** Set on all its images, and thus on their containers. */
  labels?: Record<string, string>
  /** Other examples whose images it needs too. */
  uses?: Example[]
}

export const MYSQL_NGINX: Example = {
  folder: 'mysql-nginx',
  wrapped: {
    'serfnode-example-mariadb': 'mysql-image',
    'serfnode-example-app': 'app-image',
    'serfnode-example-nginx': 'nginx-image',
  },
  nodes: {
    'serfnode-example-mysql': { folder: 'mysql', wraps: ['serfnode-example-mariadb'] },
    'serfnode-example-web': {
      folder: 'web',
      wraps: ['serfnode-example-app', 'serfnode-example-nginx'],
    },
  },
}

/** The part of the notebooks example that Adama uses too. */
const RABBITMQ: Example = {
  folder: 'notebooks',
  wrapped: { 'serfnode-example-rabbitmq': 'rabbitmq-image' },
  nodes: {
    'serfnode-rabbitmq': { folder: 'rabbitmq', wraps: ['serfnode-example-rabbitmq'] },
  },
  // The commands in its README set no label, and the demo must recognize its containers.
  labels: { 'io.serfnode.demo': 'notebooks' },
}

export const NOTEBOOKS: Example = {
  ...RABBITMQ,
  wrapped: { 'serfnode-example-jupyter': 'jupyter-image', ...RABBITMQ.wrapped },
  nodes: {
    'serfnode-ipython': { folder: 'ipython', wraps: ['serfnode-example-jupyter'] },
    ...RABBITMQ.nodes,
  },
}

export const ADAMA: Example = {
  folder: 'adama',
  wrapped: {
    'serfnode-example-redis': 'redis-image',
    'serfnode-example-adama': 'adama-image',
  },
  nodes: {
    'serfnode-redis': { folder: 'redis', wraps: ['serfnode-example-redis'] },
    'serfnode-minion': { folder: 'minion', wraps: ['serfnode-example-adama'] },
    'serfnode-app': { folder: 'app', wraps: ['serfnode-example-adama'] },
  },
  uses: [RABBITMQ],
}

export const JOBS: Example = {
  folder: 'jobs',
  wrapped: { 'serfnode-example-jobs': 'jobs-image' },
  nodes: {
    'serfnode-jobs-queue': { folder: 'queue', wraps: ['serfnode-example-jobs'] },
    'serfnode-jobs-api': { folder: 'api', wraps: ['serfnode-example-jobs'] },
    'serfnode-jobs-worker': { folder: 'worker', wraps: ['serfnode-example-jobs'] },
  },
  labels: { 'io.serfnode.demo': 'jobs' },
}

export const EXAMPLES = [MYSQL_NGINX, NOTEBOOKS, ADAMA, JOBS]

/** All images of an example, node images last. */
export const exampleImages = ({ wrapped, nodes }: Example): string[] => [
  ...Object.keys(wrapped),
  ...Object.keys(nodes),
]

/** `name` is the image `serfnode`, and `base` the Debian image below it. */
export type BuildContext = { docker: DockerCli; steps: Steps; base: string; name: string }

/** Builds the images of an example that are not up to date. */
export const ensureExample = async (
  { folder, wrapped, nodes, labels = {} }: Example,
  { docker, steps, base, name }: BuildContext,
  signal: AbortSignal,
): Promise<void> => {
  const resolveId = async (image: string) => (await imageId(docker, image)) ?? image
  const build = (
    image: string,
    from: string,
    rest: { extraInputs: string[]; args?: { BASE: string } },
  ) =>
    ensureBuilt(
      { name: image, context: join(ROOT, 'examples', folder, from), labels, ...rest },
      { docker, steps },
      signal,
    )
  const extraInputs = [await resolveId(base)]
  for (const [image, from] of Object.entries(wrapped)) {
    await build(image, from, { extraInputs, args: { BASE: base } })
  }
  for (const [image, { folder: from, wraps }] of Object.entries(nodes)) {
    // Rebuild a node image when a wrapped image has changed, so that its children are recreated.
    await build(image, from, { extraInputs: await Promise.all([name, ...wraps].map(resolveId)) })
  }
}
