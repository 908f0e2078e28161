import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { createFeed } from '../../../src/lib/feed.ts'
import { LABEL } from '../../../src/runtime/labels.ts'

type Container = { Id: string; State: string; Labels: Record<string, string>; lines: string[] }

/** An engine whose replicas start, log and go when a test says so. A container's id is also its name. */
export const createLoggingEngine = () => {
  const containers = new Map<string, Container>()
  const changes = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  const events = createFeed<object>({ limit: 100, overflowItem: {} })
  const streams = new Set<AbortSignal>()
  let clock = 0
  const announce = (Action: string, { Id, Labels }: Container): void => {
    events.publish([{ Action, Actor: { ID: Id, Attributes: Labels } }])
    changes.publish(['changed'])
  }
  const docker = {
    listContainers: async ({ labels = [], names }: { labels?: string[]; names?: string[] }) =>
      [...containers.values()].filter(
        ({ Id, Labels }) => labels.every((key) => key in Labels) && (names?.includes(Id) ?? true),
      ),
    events: ({ signal }: { signal: AbortSignal }) => {
      streams.add(signal)
      return Object.assign(events.read(signal), { opened: Promise.resolve() })
    },
    async *logs(id: string, { signal }: { signal: AbortSignal }) {
      const container = containers.get(id)
      if (!container) throw new DockerError('not-found', `no such container: ${id}`)
      const feed = changes.read(signal)
      streams.add(signal)
      for (let sent = 0; !signal.aborted; await feed.next()) {
        while (sent < container.lines.length)
          yield { stream: 'stdout', data: Buffer.from(container.lines[sent++]!) }
        if (container.State !== 'running') return
      }
    },
  }
  return {
    docker: docker as unknown as Docker,
    countOpenStreams: (): number => [...streams].filter(({ aborted }) => !aborted).length,
    start: (Id: string, replicaId: string): void => {
      const Labels = { [LABEL.replica]: replicaId }
      containers.set(Id, { lines: [], ...containers.get(Id), Id, Labels, State: 'running' })
      announce('start', containers.get(Id)!)
    },
    log: (id: string, text: string): void => {
      containers.get(id)!.lines.push(`${new Date(++clock).toISOString()} ${text}\n`)
      changes.publish(['changed'])
    },
    stop: (id: string): void =>
      announce('die', Object.assign(containers.get(id)!, { State: 'exited' })),
  }
}
