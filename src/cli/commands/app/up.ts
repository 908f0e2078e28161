import type { Docker } from '../../../drivers/docker/client.ts'
import { asEntries, asString, getPath, isMapping } from '../../../spec/compose/compose-value.ts'
import type { ComposeProject } from '../../../spec/compose/project.ts'
import { toServiceSpec } from '../../../spec/compose/service-spec.ts'
import { findUnsupported } from '../../../spec/compose/unsupported.ts'
import { withCapabilityConstraints } from '../../../spec/service/capabilities.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { CliError } from '../../cli-error.ts'
import { argument, type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'
import { resolveEngineAddress } from '../../engine/connect.ts'
import { checkCapabilities } from '../../hosts/check-capabilities.ts'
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

type UpCommandOptions = ProjectOptions &
  ProjectImageOptions & {
    services: string[]
    removeOrphans?: boolean
    detach?: boolean
    json?: boolean
  }

/** The named services and their dependencies; all services if none is named. */
const selectServices = (project: ComposeProject, names: readonly string[]): string[] => {
  const declared = Object.keys(project.services)
  if (names.length === 0) return declared
  const selected = new Set<string>()
  const select = (name: string): void => {
    if (!declared.includes(name)) {
      throw new CliError('usage', `no service ${name} in project ${project.name}`, {
        hint: `its services: ${declared.join(', ')}`,
      })
    }
    if (selected.has(name)) return
    selected.add(name)
    for (const [dependency] of asEntries(getPath(project.services[name], 'depends_on'))) {
      if (declared.includes(dependency)) select(dependency)
    }
  }
  for (const name of names) select(name)
  return declared.filter((name) => selected.has(name))
}

/**
 * Fails early on conflicts that the engine would report only after half the project has started.
 */
const checkEngine = async (docker: Docker, project: ComposeProject): Promise<void> => {
  const labels = [`com.docker.compose.project=${project.name}`]
  const foreign = (await docker.listContainers({ labels })).filter(
    ({ Labels }) => Labels['io.serfnode.replica'] === undefined,
  )
  if (foreign.length > 0) {
    throw new CliError('conflict', `project ${project.name} is run by Docker Compose`, {
      hint: 'stop it first with: docker compose down (its volumes will be reused)',
    })
  }
  const volumes = findExternal(project, 'volumes')
  const networks = findExternal(project, 'networks')
  const existing = {
    volumes: volumes.length > 0 ? (await docker.listVolumes()).map(({ Name }) => Name) : [],
    networks: networks.length > 0 ? (await docker.listNetworks()).map(({ Name }) => Name) : [],
  }
  for (const { kind, key, name } of [...volumes, ...networks]) {
    if (existing[kind].includes(name)) continue
    const noun = kind.slice(0, -1)
    throw new CliError('usage', `${kind}.${key}: there is no ${noun} ${name}`, {
      hint: `create it: docker ${noun} create ${name}`,
    })
  }
}

/** The volumes or networks that the project declares as `external`. */
const findExternal = (project: ComposeProject, kind: 'volumes' | 'networks') =>
  asEntries(project[kind]).flatMap(([key, resource]) =>
    isMapping(resource) && resource['external'] !== undefined
      ? [{ kind, key, name: asString(resource['name']) || key }]
      : [],
  )

const buildServiceSpecs = async (
  project: ComposeProject,
  names: readonly string[],
  options: ProjectImageOptions,
  deps: { docker: Docker; progress: Progress; context: CommandContext },
): Promise<Record<string, ServiceSpec>> => {
  const images = await prepareProjectImages(project, names, options, deps)
  const specs = await Promise.all(
    names.map(async (name) => {
      const files = await readServiceFiles(project, name, deps.context.env)
      const image = images.get(name)
      if (!image) throw new Error(`no image for ${name}`)
      return [
        name,
        withCapabilityConstraints(toServiceSpec(project, name, { image, files })),
      ] as const
    }),
  )
  return Object.fromEntries(specs)
}

export const up = defineCommand<UpCommandOptions>({
  summary: 'deploy or update the services of a Compose file',
  description:
    'Starts the services of the compose.yaml in this folder, or applies what has changed, and waits until they are ready. Services find each other by name. An update replaces one replica at a time, so that no connection is lost, and is rolled back if it fails. The first run also starts the node that manages the services of this host. See docs/guides/compose-apps.md.',
  arguments: [argument('[services...]', 'only these services and their dependencies')],
  options: [
    ...projectOptions(),
    option('--build', 'rebuild the images'),
    option('--pull <policy>', 'when to pull images').choices(['always', 'missing', 'never']),
    option('--remove-orphans', 'remove services that are no longer in the file, without asking'),
    option('-d, --detach', 'has no effect: services always run in the background'),
    jsonOption(),
  ],
  examples: [
    ['serfnode up', 'the project in this folder'],
    ['serfnode up --build web', 'rebuild web and update it'],
  ],
  runsIn: 'anywhere',
  run: async ({ services: names, build, pull, removeOrphans, json, ...options }, context) => {
    const { err, out, signal } = context
    const project = await requireProject(options, context, 'up')
    const unsupported = findUnsupported(project)
    if (unsupported.length > 0) {
      throw new CliError('configuration', unsupported.join('\n'), {
        hint: 'see docs/guides/compose-apps.md',
      })
    }
    const docker = await context.docker()
    await checkEngine(docker, project)
    const progress = createProgress(err)
    const deps = { docker, progress, context }
    const selected = selectServices(project, names)
    const images: ProjectImageOptions = {
      ...(build && { build }),
      ...(pull !== undefined && { pull }),
    }
    const [node, specs, localReplicas] = await Promise.all([
      ensureHostNode(docker, context, progress),
      buildServiceSpecs(project, selected, images, deps),
      listReplicas(docker),
    ])
    const host = createHostClient(docker, node.Id, signal)
    await checkCapabilities(host, project.name, specs)
    const send = (verb: string, body?: object) =>
      followProject(host.follow(`/v1/projects/${project.name}/${verb}`, body), progress, context)
    const remove = (names: string[]) => send(`down?only=${names.join()}`)
    const removeOrphansAmong = createOrphanRemover(
      project,
      { ...options, removeOrphans, remove },
      context,
    )
    // Orphans go first: a renamed service needs the ports and volumes of its old name. Querying all
    // hosts is slow, so without --remove-orphans only this engine is checked here.
    await removeOrphansAmong(
      removeOrphans
        ? await host.services()
        : localReplicas.map((replica) => ({ ...replica, name: replica.service })),
    )
    let services = await send('up', { services: specs })
    const stopped = services.filter(
      ({ name, replicas }) =>
        selected.includes(name) && replicas.some(({ state }) => state === 'stopped'),
    )
    if (stopped.length > 0) {
      const keys = stopped.map(({ name }) => `${project.name}/${name}`)
      await startReplicas(host, await selectReplicas(keys, {}, context))
      services = await send('up', { services: {} })
    }
    await removeOrphansAmong(services)
    const requestedVersions = new Map(
      Object.entries(specs).map(([name, { version }]) => [name, version]),
    )
    const failure = findServiceFailure(services, requestedVersions)
    if (failure) throw failure
    const requested = services.filter(({ name }) => requestedVersions.has(name))
    if (json) out.line(JSON.stringify(requested, null, 2))
    else {
      const address = await resolveEngineAddress(context)
      const machine = 'host' in address ? address.host : 'localhost'
      for (const service of requested)
        for (const url of publishedAddresses(service, machine)) out.line(`${service.name}  ${url}`)
      if (requested.every(({ open_at }) => open_at.length === 0))
        out.line(`${project.name} is running`)
    }
    return 0
  },
})
