import type { Docker } from '../../../drivers/docker/client.ts'
import { resolveEngine } from '../../../drivers/docker/endpoint/resolve.ts'
import { asEntries, asString, getPath, isMapping } from '../../../spec/compose/compose-value.ts'
import type { ComposeProject } from '../../../spec/compose/project.ts'
import { toServiceSpec } from '../../../spec/compose/service-spec.ts'
import { findUnsupported } from '../../../spec/compose/unsupported.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'
import { defaultSocketPath } from '../../engine/choice.ts'
import { createHostClient } from '../../hosts/host-client.ts'
import { ensureHostNode } from '../../hosts/host-node.ts'
import { createProgress, type Progress } from '../../output/progress.ts'
import { followProject } from '../../services/follow-project.ts'
import { createOrphanRemover } from '../../services/orphans.ts'
import { findServiceFailure, publishedAddresses } from '../../services/outcome.ts'
import { type ProjectImageOptions, prepareProjectImages } from '../../services/project-images.ts'
import {
  type ProjectOptions,
  projectOptions,
  requireProject,
} from '../../services/project-options.ts'
import { listReplicas, selectReplicas } from '../../services/replicas.ts'
import { readServiceFiles } from '../../services/service-files.ts'
import { startReplicas } from '../../services/stop-start.ts'

type Options = ProjectOptions &
  ProjectImageOptions & {
    services: string[]
    removeOrphans?: boolean
    detach?: boolean
    json?: boolean
  }

/** The services that are meant, with all that they need; without names all of them. */
const chosen = (project: ComposeProject, names: readonly string[]): string[] => {
  const all = Object.keys(project.services)
  if (names.length === 0) return all
  const found = new Set<string>()
  const take = (name: string): void => {
    if (!all.includes(name)) {
      throw new CliError('usage', `no service ${name} in project ${project.name}`, {
        hint: `there are: ${all.join(', ')}`,
      })
    }
    if (found.has(name)) return
    found.add(name)
    for (const [other] of asEntries(getPath(project.services[name], 'depends_on'))) {
      if (all.includes(other)) take(other)
    }
  }
  for (const name of names) take(name)
  return all.filter((name) => found.has(name))
}

/** What the engine would otherwise say after the half of it was started. */
const checkEngine = async (docker: Docker, project: ComposeProject): Promise<void> => {
  const labels = [`com.docker.compose.project=${project.name}`]
  const foreign = (await docker.listContainers({ labels })).filter(
    ({ Labels }) => Labels['io.serfnode.replica'] === undefined,
  )
  if (foreign.length > 0) {
    throw new CliError('conflict', `project ${project.name} is run by Docker Compose`, {
      hint: 'stop it there first; its volumes are used again: docker compose down',
    })
  }
  const volumes = externalOf(project, 'volumes')
  const networks = externalOf(project, 'networks')
  const there = {
    volumes: volumes.length > 0 ? (await docker.listVolumes()).map(({ Name }) => Name) : [],
    networks: networks.length > 0 ? (await docker.listNetworks()).map(({ Name }) => Name) : [],
  }
  for (const { kind, key, name } of [...volumes, ...networks]) {
    if (there[kind].includes(name)) continue
    const what = kind.slice(0, -1)
    throw new CliError('usage', `${kind}.${key}: there is no ${what} ${name}`, {
      hint: `make it: docker ${what} create ${name}`,
    })
  }
}

/** What others have made, and this project uses. */
const externalOf = (project: ComposeProject, kind: 'volumes' | 'networks') =>
  asEntries(project[kind]).flatMap(([key, one]) =>
    isMapping(one) && one['external'] !== undefined
      ? [{ kind, key, name: asString(one['name']) || key }]
      : [],
  )

const specsOf = async (
  project: ComposeProject,
  names: readonly string[],
  options: ProjectImageOptions,
  working: { docker: Docker; progress: Progress; context: CommandContext },
): Promise<Record<string, ServiceSpec>> => {
  const images = await prepareProjectImages(project, names, options, working)
  const specs = await Promise.all(
    names.map(async (name) => {
      const files = await readServiceFiles(project, name, working.context.env)
      const image = images.get(name)
      if (!image) throw new Error(`no image for ${name}`)
      return [name, toServiceSpec(project, name, { image, files })] as const
    }),
  )
  return Object.fromEntries(specs)
}

export const up = defineCommand<Options>({
  summary: 'run the services of a Compose file',
  description:
    'Starts what the compose.yaml of this folder says, or changes what has changed since, and waits until it is ready. Services find each other by their names. An update replaces one replica after the other, so that no connection is lost, and is rolled back if it does not work. The first time, it also starts the node that looks after the services of this host. See docs/guides/compose-apps.md.',
  arguments: [argument('[services...]', 'only these, and what they need')],
  options: [
    ...projectOptions(),
    option('--build', 'rebuild the images'),
    option('--pull <policy>', 'pull images: always, missing or never').choices([
      'always',
      'missing',
      'never',
    ]),
    option('--remove-orphans', 'remove services that are no longer in the file, without asking'),
    option('-d, --detach', 'has no effect: services always run in the background'),
    jsonOption(),
  ],
  examples: [
    ['serfnode up', 'the project in this folder'],
    ['serfnode up --build web', 'rebuild web and update it'],
  ],
  place: 'anywhere',
  run: async ({ services: names, build, pull, removeOrphans, json, ...options }, context) => {
    const { err, out, signal } = context
    const project = await requireProject(options, context, 'up')
    const refused = findUnsupported(project)
    if (refused.length > 0) {
      throw new CliError('configuration', refused.join('\n'), {
        hint: 'see docs/guides/compose-apps.md',
      })
    }
    const docker = await context.docker()
    await checkEngine(docker, project)
    const progress = createProgress(err)
    const working = { docker, progress, context }
    const wanted = chosen(project, names)
    const images: ProjectImageOptions = {
      ...(build && { build }),
      ...(pull !== undefined && { pull }),
    }
    const [node, specs, here] = await Promise.all([
      ensureHostNode(docker, context, progress),
      specsOf(project, wanted, images, working),
      listReplicas(docker),
    ])
    const host = createHostClient(docker, node.Id, signal)
    const send = (verb: string, body?: object) =>
      followProject(host.follow(`/v1/projects/${project.name}/${verb}`, body), progress, context)
    const remove = (names: string[]) => send(`down?only=${names.join()}`)
    const clear = createOrphanRemover(project, { ...options, removeOrphans, remove }, context)
    // First: a service that was renamed has the port and the volumes of its old self. To ask all hosts takes time.
    await clear(
      removeOrphans ? await host.services() : here.map((one) => ({ ...one, name: one.service })),
    )
    let found = await send('up', { services: specs })
    const stopped = found.filter(
      ({ name, replicas }) =>
        wanted.includes(name) && replicas.some(({ state }) => state === 'stopped'),
    )
    if (stopped.length > 0) {
      const keys = stopped.map(({ name }) => `${project.name}/${name}`)
      await startReplicas(host, await selectReplicas(keys, {}, context))
      found = await send('up', { services: {} })
    }
    await clear(found)
    const asked = new Map(Object.entries(specs).map(([name, { version }]) => [name, version]))
    const failure = findServiceFailure(found, asked)
    if (failure) throw failure
    const own = found.filter(({ name }) => asked.has(name))
    if (json) out.line(JSON.stringify(own, null, 2))
    else {
      const { address } = await resolveEngine(context.engine, context.env, () =>
        defaultSocketPath(context.env),
      )
      const machine = 'host' in address ? address.host : 'localhost'
      for (const one of own)
        for (const place of publishedAddresses(one, machine)) out.line(`${one.name}  ${place}`)
      if (own.every(({ open_at }) => open_at.length === 0)) out.line(`${project.name} runs`)
    }
    return 0
  },
})
