import { malformedError } from '../transport/wire-errors.ts'
import { getMessages, getString, type ProtobufFields, readFields } from './protobuf.ts'

/** As the classic builder says it: output, or what is under way. */
type Line = { stream: string } | { id: string; status: string }

type Vertex = { title: string; isStep: boolean; isTold: boolean }

/** `[build 2/4] RUN make` in the words of the classic builder; undefined for what is no step. */
const stepOf = (name: string): string | undefined => {
  const [, stage = '', count, command = ''] = /^\[(?:(.+) )?(\d+\/\d+)\] (.*)$/s.exec(name) ?? []
  if (count === undefined) return undefined
  const shown = /^(stage-\d+)?$/.test(stage) ? '' : `${stage} `
  return `Step ${shown}${count} : ${command.replace(/\s+/g, ' ')}`
}

/**
 * Reads what BuildKit tells during one build, messages of its type StatusResponse in base64, and says it in lines
 * like those of the classic builder. Steps may run at once: when another one has spoken meanwhile, a step's title
 * stands again before its output.
 */
export const createTraceReader = (deed: string) => {
  const vertexes = new Map<string, Vertex>()
  let speaking: string | undefined
  let atStart = true
  let failed: string | undefined

  const speak = (digest: string, text: string): Line[] => {
    const vertex = vertexes.get(digest)
    let stream = text
    if (speaking !== digest && vertex?.isStep) {
      stream = `${atStart ? '' : '\n'}${vertex.title}\n${text}`
      speaking = digest
    }
    if (stream === '') return []
    atStart = stream.endsWith('\n')
    // A title is a line of its own, as the classic builder sends it.
    return stream.split(/(?<=\n)/).map((line) => ({ stream: line }))
  }

  const onVertex = (fields: ProtobufFields): Line[] => {
    const [digest, name, error] = [getString(fields, 1), getString(fields, 3), getString(fields, 7)]
    const [isCached, isStarted] = [fields[4] !== undefined, fields[5] !== undefined]
    const step = stepOf(name)
    const known = vertexes.get(digest)
    const vertex = known ?? { title: step ?? name, isStep: step !== undefined, isTold: false }
    vertexes.set(digest, vertex)
    // Those that run beside a failed step are cancelled.
    if (error !== '' && vertex.isStep && !error.includes('context canceled'))
      failed ??= vertex.title
    if (vertex.isTold || !(isStarted || isCached)) return []
    vertex.isTold = true
    if (!vertex.isStep) return [{ id: '', status: name }]
    return speak(digest, isCached ? ' ---> Using cache\n' : '')
  }

  const linesOf = (told: ProtobufFields): Line[] => [
    ...getMessages(told, 1).flatMap(onVertex),
    ...getMessages(told, 2).flatMap((status) => {
      const [id, text] = [getString(status, 1), getString(status, 3)]
      return text === '' ? [] : [{ id, status: text }]
    }),
    ...getMessages(told, 3).flatMap((log) => speak(getString(log, 1), getString(log, 4))),
  ]

  return {
    /** The step that failed. */
    failed: (): string | undefined => failed,
    lines(trace: string): Line[] {
      try {
        return linesOf(readFields(Buffer.from(trace, 'base64')))
      } catch (cause) {
        throw malformedError(
          deed,
          'BuildKit sent a progress message that cannot be decoded',
          trace,
          cause,
        )
      }
    },
  }
}
