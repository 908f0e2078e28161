// The part of `up` that concerns mounts, against two hosts whose file systems are temporary folders.

import { mkdirSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { withPaths, withSources } from '../../../src/operations/mounts/apply-plans.ts'
import {
  describeMountChanges,
  judgeMounts,
  listOutdatedServices,
} from '../../../src/operations/mounts/judge-mounts.ts'
import type { MountDeps } from '../../../src/operations/mounts/mount-deps.ts'
import { type ChangeRules, observeMounts } from '../../../src/operations/mounts/observe-mounts.ts'
import { confirmVerdicts } from '../../../src/operations/up/guards/verdict.ts'
import { sendMounts } from '../../../src/operations/up/specs.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { resolveMounts } from '../../../src/runtime/mounts/resolve-mounts.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { withPathsOfHost } from '../../../src/spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import {
  advertisedCapabilities,
  capabilityLabels,
} from '../../../src/spec/versions/capabilities.ts'
import { toMountViews } from '../../../src/views/mount-view.ts'
import { IMAGE, loadProject } from '../../spec/compose/load-project.ts'
import { createFolderHost, type FolderHost, makeFolder, put } from './folder-host.ts'

export const MANAGED = '/srv/serfnode/shop'

type UpOptions = ChangeRules & {
  /** Of the Compose file, within the checkout. */
  folder?: string
  /** Further keys of the service `db`, and further services. */
  db?: object
  services?: object
  /** Further keys of the volume `two`. */
  two?: object
  imageVolumes?: string[]
  files?: string[]
  /** The services to deploy, if not all. */
  only?: string[]
  /** Changes the spec as `compose run` does. */
  override?: (spec: ServiceSpec) => ServiceSpec
  isDryRun?: boolean
}

/** `isOnHost`: the checkout is on h1, which takes the commands. */
export const openFolderCluster = async (t: TestContext, { isOnHost = false } = {}) => {
  const [h1, h2] = [await createFolderHost(t, 'h1'), await createFolderHost(t, 'h2')]
  const directory = join(makeFolder(t, tmpdir()), 'shop')
  const checkout = isOnHost ? h1.at(directory) : directory
  mkdirSync(checkout, { recursive: true })
  if (isOnHost) symlinkSync(checkout, directory)
  const capabilities = advertisedCapabilities(capabilityLabels())
  const cluster = {
    self: 'h1',
    hosts: [h1, h2].map(({ id }) => ({ id, name: id, state: 'up', capabilities })),
    replicas: [] as { project: string; service: string; host: string; status?: object }[],
    volumes: [] as object[],
  }
  const views = new Map<string, object>()
  const state = {
    /** Where the scheduler places services, or why it does not. */
    place: (_spec: ServiceSpec): FolderHost => h1,
    reachable: [h1, h2],
    isLocalEngine: isOnHost,
    said: '',
    /** What the command has asked its node. */
    requests: [] as string[],
    stop: new AbortController(),
    screen: {} as { isTTY?: boolean },
  }
  const host = {
    docker: h1.docker,
    services: async () => {
      state.requests.push('services')
      return [...views.values()]
    },
    post: async (_: string, { spec }: { spec: ServiceSpec }) => ({
      id:
        spec.placement.constraints.find(({ key }) => key === 'node.id')?.value ??
        state.place(spec).id,
    }),
  }

  const deploy = async (service: string, spec: ServiceSpec, imageVolumes: string[]) => {
    const target = state.place(spec)
    const own = withPathsOfHost(spec, target.id)
    const copies = (own.paths ?? []).flatMap(({ copy }) => copy ?? [])
    for (const copy of copies) mkdirSync(target.at(`/serfnode-mount-${copy}`), { recursive: true })
    await target.start(`shop-${service}-1`, {
      Image: 'app',
      Volumes: Object.fromEntries(imageVolumes.map((path) => [path, {}])),
      Labels: {
        [LABEL.replica]: `shop/${service}/1`,
        'com.docker.compose.project': 'shop',
        'com.docker.compose.service': service,
      },
      HostConfig: resolveMounts(
        own,
        new Map(copies.map((it) => [`files:${it}`, `/serfnode-mount-${it}`])),
      ),
    })
    cluster.replicas = cluster.replicas.filter((replica) => replica.service !== service)
    cluster.replicas.push({ project: 'shop', service, host: target.id })
    const mounts = toMountViews(
      { spec, home: 'h1' } as never,
      [{ owner: { host: target.id } }] as never,
    )
    views.set(service, { project: 'shop', name: service, mounts })
  }

  /** Deploys the service `db` with these `volumes`. */
  const up = async (volumes: unknown[], options: UpOptions = {}) => {
    const { folder = '.', imageVolumes = [], files = [], isDryRun = false } = options
    const { override = (spec: ServiceSpec) => spec } = options
    const text = JSON.stringify({
      name: 'shop',
      services: { db: { image: 'app', volumes, ...options.db }, ...options.services },
      volumes: { one: {}, two: { ...options.two } },
    })
    put(join(checkout, folder, 'compose.yaml'), text)
    const project = await loadProject(text, { folder: join(directory, folder) })
    const inputs = {
      image: { ...IMAGE, volumes: imageVolumes },
      files: files.map((path) => ({ path, content: '', uid: 0, gid: 0, mode: 0 })),
    }
    const drafts = (options.only ?? Object.keys(project.services)).map(
      (name) =>
        [name, { spec: override(toServiceSpec(project, name, inputs)), imageVolumes }] as const,
    )
    state.said = ''
    state.requests = []
    for (const each of [h1, h2]) each.helpers.length = 0
    const write = (chunk: string) => {
      state.said += chunk
    }
    const err = createScreen({ write, ...state.screen } as never, {})
    const deps = {
      host,
      cluster,
      engines: state.reachable.map(({ docker, id }) => ({
        docker,
        host: id,
        hostId: id,
        isLocal: id === 'h1',
      })),
      isLocalEngine: state.isLocalEngine,
      probeProgram: 'probe',
      progress: createProgress(err),
      context: { err, signal: state.stop.signal, engine: {} },
    } as unknown as MountDeps
    const mounts = await observeMounts(project, Object.fromEntries(drafts), options, deps)
    await confirmVerdicts(judgeMounts({ project, mounts }), deps)
    const plans = isDryRun ? mounts.plans : await sendMounts(project, mounts, deps)
    const specs: Record<string, ServiceSpec> = {}
    for (const [name] of drafts) {
      const own = plans.filter(({ mount }) => mount.service === name)
      const services = { ...project.services, [name]: withSources(project.services[name]!, own) }
      specs[name] = withPaths(toServiceSpec({ ...project, services }, name, inputs), own)
      if (!isDryRun) await deploy(name, specs[name], imageVolumes)
    }
    const warnings = describeMountChanges({ project, mounts }).map((line) =>
      line.replace(/^\S+ /, ''),
    )
    return {
      plans,
      warnings,
      outdated: listOutdatedServices(mounts),
      said: state.said,
      spec: specs['db']!,
      specs,
    }
  }

  return {
    h1,
    h2,
    cluster,
    state,
    views,
    directory,
    up,
    /** Writes a file of the checkout. */
    put: (path: string, text = 'development') => put(join(checkout, path), text),
    link: (path: string, target: string) => {
      mkdirSync(dirname(join(checkout, path)), { recursive: true })
      symlinkSync(target, join(checkout, path))
    },
  }
}
