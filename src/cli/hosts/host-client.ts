import type { Docker } from '../../drivers/docker/client.ts'
import type { PlacementView } from '../../scheduler/placement-view.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { CliError } from '../cli-error.ts'

const CALL = '/usr/lib/serfnode/call'

/** How a project is, after each change; `over`: nothing more is to be expected. */
export type ProjectProgress = { services: readonly ServiceView[]; over: boolean }

/** Calls the API of the node `id` with all rights, and gives each line of its answer. */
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
  const { output, exitCode } = await docker.execStream(id, {
    cmd: [CALL, method, path, ...(body ? ['body'] : [])],
    ...(body ? { stdin: JSON.stringify(body) } : { holdsStdin: true }),
    signal,
  })
  const decoder = new TextDecoder()
  let [text, problem] = ['', '']
  for await (const { stream, data } of output) {
    if (stream === 'stderr') {
      problem += data.toString()
      continue
    }
    text += decoder.decode(data, { stream: true })
    const lines = text.split('\n')
    text = lines.pop() ?? ''
    for (const line of lines) yield JSON.parse(line) as Line
  }
  signal.throwIfAborted()
  if ((await exitCode()) === 0) return
  throw new CliError('failed', detailOf(problem))
}

/** Of a refusal of the API its words, and of anything else all of it. */
const detailOf = (problem: string): string => {
  try {
    return String((JSON.parse(problem) as { detail: unknown }).detail)
  } catch {
    return `ask the node of this host: ${problem.trim() || 'it exited without an answer'}`
  }
}

/** The node of a host in the container `id`, and through it all hosts. */
export const createHostClient = (docker: Docker, id: string, signal: AbortSignal) => {
  const get = async <Answer>(path: string): Promise<Answer> => {
    for await (const line of callHost<Answer>(docker, id, { method: 'GET', path, signal }))
      return line
    throw new CliError('failed', detailOf(''))
  }
  const follow = (path: string, body?: object) =>
    callHost(docker, id, { method: 'POST', path, ...(body && { body }), signal })
  return {
    docker,
    id,
    signal,
    get,
    follow,
    post: async (path: string, body?: object): Promise<void> => {
      for await (const _ of follow(path, body));
    },
    services: async () => (await get<Pick<ProjectProgress, 'services'>>('/v1/projects')).services,
    hosts: (query: { watch?: string; without?: string } = {}) =>
      get<PlacementView & { index: string }>(`/v1/hosts?${new URLSearchParams(query)}`),
  }
}

export type HostClient = ReturnType<typeof createHostClient>
