// Renders the templates of the replicas on this host, and keeps their files up to date.
import type { Catalog } from '../../../cluster/catalog/catalog.ts'
import type {
  ReplicaSnapshot,
  ReplicaSource,
} from '../../../cluster/catalog/replicas/replica-catalog.ts'
import { addressOn } from '../../../cluster/catalog/replicas/service-entries.ts'
import type { Kv } from '../../../cluster/store/kv.ts'
import type { FileToWrite } from '../../../drivers/docker/api/archive.ts'
import { untilJoined } from '../../../events/bus/until-joined.ts'
import type { TemplateSource } from '../../../events/templates/template-data.ts'
import { createTemplates } from '../../../events/templates/templates.ts'
import { describeError } from '../../../lib/errors.ts'
import { mergeChanges } from '../../../lib/feed.ts'
import type { Logger } from '../../../lib/log.ts'
import { deadlineSignal, pause } from '../../../lib/time.ts'
import { LABEL } from '../../../runtime/labels.ts'
import type { ObservedReplicas } from '../../../runtime/replicas/observed-replicas.ts'
import { replicaName } from '../../../runtime/replicas/replica-container.ts'
import type { Replica } from '../../../runtime/replicas/rollout.ts'
import { routedAttachments } from '../../../spec/service/networking.ts'
import {
  type ConfiguredTemplate,
  createTemplateDelivery,
  toFile,
} from '../../events/template-delivery.ts'
import type { BootRecord } from '../../node/boot.ts'
import type { LocalEngine } from '../../node/local-node.ts'

type ReplicaTemplatesOptions = {
  boot: Pick<BootRecord, 'host'>
  engine: LocalEngine
  catalog: Catalog
  replicas: ReplicaSource
  kv: Kv
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

type Renderer = { files(): Promise<FileToWrite[]>; stop(): void }

const FIRST_LISTING_MS = 30_000

const rendererKey = ({ id, spec }: Replica): string => `${id} ${spec.version}`

export const createReplicaTemplates = (options: ReplicaTemplatesOptions) => {
  const { boot, engine, catalog, replicas, kv, onProblem, log } = options
  const renderers = new Map<string, Renderer>()
  let observed: ObservedReplicas | undefined
  const joined = untilJoined(catalog, options.signal)

  /** A host that has just started lists nothing yet, and some programs reject an empty list. */
  const untilCatalogKnown = async (): Promise<void> => {
    await joined
    const waiting = deadlineSignal(FIRST_LISTING_MS, options.signal)
    const isKnown = ({ version, stale }: ReplicaSnapshot): boolean => version > 0 && !stale
    while (!isKnown(replicas.snapshot()) && !waiting.aborted) await pause(100, waiting)
  }

  /** A template lists only the replicas that its own can reach: those on a network of both. */
  const toSource = ({ project, spec }: Replica): TemplateSource => {
    const networks = routedAttachments(spec.networking).map(({ network }) => network.name)
    return {
      ...catalog.snapshot(),
      kv: kv.list(),
      compose: {
        listing: replicas.snapshot(),
        project,
        addressOf: (replica) => addressOn(replica, networks),
      },
    }
  }

  const findContainer = async ({ id, spec }: Replica): Promise<string | undefined> => {
    const container = observed?.replicas.get(id)?.container
    const isCurrent = container?.Config.Labels[LABEL.spec] === spec.version
    return isCurrent && container.State.Running ? container.Id : undefined
  }

  const startRenderer = (replica: Replica): Renderer => {
    const stopped = new AbortController()
    const signal = AbortSignal.any([options.signal, stopped.signal])
    const { project, service, number } = replica
    const child = replicaName(replica)
    const templates = (replica.spec.templates ?? []).map((template) => ({ ...template, child }))
    const delivery = createTemplateDelivery({
      docker: engine.docker,
      kind: 'replica',
      findContainer: () => findContainer(replica),
      onProblem,
      log,
      signal,
    })
    const renderer = createTemplates<ConfiguredTemplate>({
      ...delivery,
      templates,
      self: { name: child, host: boot.host ?? '', project, service, number },
      catalog: {
        snapshot: () => toSource(replica),
        changes: mergeChanges([catalog, replicas, kv]),
      },
      log,
      signal,
    })
    const known = untilCatalogKnown()
    known.then(renderer.run).catch((error: unknown) => {
      log.error({ child, error: describeError(error) }, 'the templates are no longer updated')
    })
    return {
      files: async () => {
        await known
        const files = await renderer.renderFiles(child)
        return files.map(({ template, text }) => toFile(template, text))
      },
      stop: () => {
        stopped.abort()
        for (const template of templates) delivery.onRecovered(template)
      },
    }
  }

  const ensureRenderer = (replica: Replica): Renderer => {
    const renderer = renderers.get(rendererKey(replica)) ?? startRenderer(replica)
    renderers.set(rendererKey(replica), renderer)
    return renderer
  }

  return {
    /** The files that a replica gets before it starts. */
    filesOf: async (replica: Replica): Promise<FileToWrite[]> =>
      replica.spec.templates ? ensureRenderer(replica).files() : [],
    onObserved: (next: ObservedReplicas): void => {
      observed = next
      const current = next.rollout.replicas.filter(({ spec }) => spec.templates)
      const keys = new Set(current.map(rendererKey))
      for (const [key, renderer] of renderers) {
        if (keys.has(key)) continue
        renderer.stop()
        renderers.delete(key)
      }
      for (const replica of current) ensureRenderer(replica)
    },
  }
}
