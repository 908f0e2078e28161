import type { ReplicaSource } from '../../cluster/catalog/replicas/replica-catalog.ts'
import type { Kv } from '../../cluster/store/kv.ts'
import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { untilJoined } from '../../events/bus/until-joined.ts'
import type { TemplateSource } from '../../events/templates/template-data.ts'
import { mergeChanges } from '../../lib/feed.ts'
import { pollUntil, untilAborted } from '../../lib/time.ts'
import { inspectChildren } from '../../runtime/children/observe-children.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { ServiceNames } from '../catalog/service-names.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import type { ConfiguredTemplate } from './template-delivery.ts'

const ROUTING_TIMEOUT_MS = 30_000

type NodeTemplatesOptions = Pick<
  NodeContext,
  'settings' | 'boot' | 'engine' | 'catalog' | 'log' | 'signal'
> & {
  replicas: ReplicaSource
  serviceNames: ServiceNames
  kv: Kv
  proxy: Pick<NodeProxy, 'names' | 'ips' | 'routedServices'>
  /** Called with undefined when the problem with `topic` is resolved. */
  onProblem(topic: string, problem: string | undefined): void
}

export type NodeTemplates = {
  /** The files that a child gets before it starts. */
  filesOf(child: string): Promise<FileToWrite[]>
  run(): Promise<void>
}

/** Renders the children's templates, and installs the files in their containers. */
export const createNodeTemplates = async (
  options: NodeTemplatesOptions,
): Promise<NodeTemplates> => {
  const { settings, boot, engine, catalog, replicas, serviceNames, kv, proxy, log, signal } =
    options
  const templates = settings.children.flatMap(({ name, templates }) =>
    templates.map((template): ConfiguredTemplate => ({ ...template, child: name })),
  )
  if (!engine || templates.length === 0)
    return { filesOf: async () => [], run: () => untilAborted(signal) }
  const { createTemplates } = await import('../../events/templates/templates.ts')
  const { createTemplateDelivery, toFile } = await import('./template-delivery.ts')

  const findContainer = async (child: string): Promise<string | undefined> => {
    const containers = await inspectChildren(engine.docker, engine.inspect.Id)
    return containers.find(
      ({ State, Config }) => State.Running && Config.Labels[LABEL.child] === child,
    )?.Id
  }

  // A node that has just started knows no members, and some programs reject an empty list.
  const joined = untilJoined(catalog, signal)
  /** A new member has no working address until the proxy has been configured for it. */
  const routedServices = () => {
    const routedIds = new Set(proxy.routedServices().map(({ id }) => id))
    return catalog.snapshot().services.filter(({ id }) => routedIds.has(id))
  }
  const isRouted = (): boolean =>
    routedServices().length === catalog.snapshot().services.length && serviceNames.isSettled()
  const waitUntilRouted = () =>
    pollUntil(isRouted, { timeoutMs: ROUTING_TIMEOUT_MS, intervalMs: 50, signal })
  const snapshot = (): TemplateSource => ({
    ...catalog.snapshot(),
    services: routedServices(),
    ips: proxy.ips(),
    kv: kv.list(),
    compose: { listing: replicas.snapshot(), addressOf: ({ id }) => serviceNames.addresses()[id] },
  })
  const files = createTemplates<ConfiguredTemplate>({
    ...createTemplateDelivery({
      onProblem: options.onProblem,
      log,
      signal,
      docker: engine.docker,
      kind: 'child',
      findContainer,
    }),
    templates,
    self: {
      name: boot.name,
      role: boot.role,
      address: settings.service_ip ?? boot.serf_ip,
      host: boot.host ?? '',
    },
    catalog: {
      snapshot,
      changes: mergeChanges([catalog, replicas, serviceNames, proxy.names, kv]),
    },
    log,
    signal,
  })
  return {
    filesOf: async (child) => {
      await joined.then(waitUntilRouted)
      return (await files.renderFiles(child)).map(({ template, text }) => toFile(template, text))
    },
    run: () => joined.then(waitUntilRouted).then(files.run),
  }
}
