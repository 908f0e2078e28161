// The CLI's client for the API of a host's node. It works from outside the node, by an exec per
// call.

import type { Members } from '../../api/client/api-types.ts'
import { hostDisplayState, UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { NewRelease } from '../../scheduler/releases/new-release.ts'
import type { DiagnosedPlacement } from '../../views/diagnosis/problem.ts'
import type { HostView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { Machines } from '../../views/text/machines.ts'
import { watchedExec } from '../engine/watched-exec.ts'

const CALL_PATH = '/usr/lib/serfnode/call'

/** A project's state after each change; `over` marks the last one. */
export type ProjectProgress = {
  services: readonly ServiceView[]
  over: boolean
  /** The releases that an `up` has made. An older node does not send it. */
  released?: readonly NewRelease[]
}

/**
 * Calls the API of the node in container `id` with all rights, and yields each line of the
 * response.
 */
async function* callHost<Line = ProjectProgress>(
  docker: Docker,
  id: string,
  {
    method,
    path,
    body,
    signal,
  }: { method: 'GET' | 'POST'; path: string; body?: object; signal: AbortSignal },
): AsyncGenerator<Line, void, undefined> {
  const { output, exitCode } = await watchedExec(docker, id, {
    cmd: [CALL_PATH, method, path, ...(body ? ['body'] : [])],
    ...(body ? { stdin: JSON.stringify(body) } : { holdsStdin: true }),
    signal,
  })
  const decoder = new TextDecoder()
  let [text, stderr] = ['', '']
  for await (const { stream, data } of output) {
    if (stream === 'stderr') {
      stderr += data.toString()
      continue
    }
    text += decoder.decode(data, { stream: true })
    const lines = text.split('\n')
    text = lines.pop() ?? ''
    for (const line of lines) yield JSON.parse(line) as Line
  }
  signal.throwIfAborted()
  if ((await exitCode()) === 0) return
  throw new CommandError('failed', errorDetail(stderr))
}

/** What `call` says, in this release or an older one, when the agent dies during a request. */
const CONNECTION_LOST = /^(aborted|socket hang up|read ECONNRESET)$/

/** The `detail` of an API error, or the whole output of any other failure. */
const errorDetail = (stderr: string): string => {
  try {
    return String((JSON.parse(stderr) as { detail: unknown }).detail)
  } catch {
    const cause = stderr.trim() || 'it exited without a response'
    return CONNECTION_LOST.test(cause)
      ? 'the node of this host has restarted or stopped; a change that it had accepted goes on, see: serfnode ps'
      : `query the node of this host: ${cause}`
  }
}

/** A client for the host's node in container `id`, which answers for all hosts. */
export const createHostClient = (docker: Docker, id: string, signal: AbortSignal) => {
  const firstLine = async <Line>(lines: AsyncIterable<Line>): Promise<Line> => {
    for await (const line of lines) return line
    throw new CommandError('failed', errorDetail(''))
  }
  const get = <Response>(path: string): Promise<Response> =>
    firstLine(callHost<Response>(docker, id, { method: 'GET', path, signal }))
  const follow = (path: string, body?: object) =>
    callHost(docker, id, { method: 'POST', path, ...(body && { body }), signal })
  return {
    docker,
    id,
    signal,
    get,
    follow,
    /** A POST with one JSON response. */
    ask: <Response>(path: string, body?: object): Promise<Response> =>
      firstLine(
        callHost<Response>(docker, id, { method: 'POST', path, ...(body && { body }), signal }),
      ),
    post: async (path: string, body?: object): Promise<void> => {
      for await (const _ of follow(path, body));
    },
    services: async () => (await get<Pick<ProjectProgress, 'services'>>('/v1/projects')).services,
    hosts: (query: { watch?: string; without?: string } = {}) =>
      get<DiagnosedPlacement & { index: string }>(`/v1/hosts?${new URLSearchParams(query)}`),
    /** Adds the members to `hosts` if needed to tell a host that left from an unreachable one. */
    machines: async (hosts: readonly HostView[]): Promise<Machines> => {
      if (hosts.every((host) => hostDisplayState(host) !== UNREACHABLE))
        return { hosts, members: [] }
      return { hosts, members: (await get<Members>('/v1/members')).members }
    },
  }
}

export type HostClient = ReturnType<typeof createHostClient>
