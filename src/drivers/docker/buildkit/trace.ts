import { malformedError } from '../transport/wire-errors.ts'
import { getMessages, getString, type ProtobufFields, readFields } from './protobuf.ts'

/** A message in the classic builder's format: output or a status. */
type TraceLine = { stream: string } | { id: string; status: string }

type Vertex = { title: string; isStep: boolean; isAnnounced: boolean }

/** Converts `[build 2/4] RUN make` to the classic builder's format; undefined if it is not a step. */
const toStepTitle = (name: string): string | undefined => {
  const [, stage = '', count, command = ''] = /^\[(?:(.+) )?(\d+\/\d+)\] (.*)$/s.exec(name) ?? []
  if (count === undefined) return undefined
  const stagePrefix = /^(stage-\d+)?$/.test(stage) ? '' : `${stage} `
  return `Step ${stagePrefix}${count} : ${command.replace(/\s+/g, ' ')}`
}

/**
 * Converts the BuildKit trace of one build (StatusResponse messages) to lines like those of
 * the classic builder. Steps may run concurrently, so a step's title is repeated before its output
 * whenever another step has written in between.
 */
export const createTraceReader = (operation: string) => {
  const vertexes = new Map<string, Vertex>()
  let currentDigest: string | undefined
  let isAtLineStart = true
  let failedStep: string | undefined

  const writeOutput = (digest: string, text: string): TraceLine[] => {
    const vertex = vertexes.get(digest)
    let stream = text
    if (currentDigest !== digest && vertex?.isStep) {
      stream = `${isAtLineStart ? '' : '\n'}${vertex.title}\n${text}`
      currentDigest = digest
    }
    if (stream === '') return []
    isAtLineStart = stream.endsWith('\n')
    // The classic builder sends each title as a message of its own.
    return stream.split(/(?<=\n)/).map((line) => ({ stream: line }))
  }

  const onVertex = (fields: ProtobufFields): TraceLine[] => {
    const [digest, name, error] = [getString(fields, 1), getString(fields, 3), getString(fields, 7)]
    const [isCached, isStarted] = [fields[4] !== undefined, fields[5] !== undefined]
    const step = toStepTitle(name)
    const known = vertexes.get(digest)
    const vertex = known ?? { title: step ?? name, isStep: step !== undefined, isAnnounced: false }
    vertexes.set(digest, vertex)
    // Steps that run concurrently with a failed step are cancelled.
    if (error !== '' && vertex.isStep && !error.includes('context canceled'))
      failedStep ??= vertex.title
    if (vertex.isAnnounced || !(isStarted || isCached)) return []
    vertex.isAnnounced = true
    if (!vertex.isStep) return [{ id: '', status: name }]
    return writeOutput(digest, isCached ? ' ---> Using cache\n' : '')
  }

  const convertStatus = (response: ProtobufFields): TraceLine[] => [
    ...getMessages(response, 1).flatMap(onVertex),
    ...getMessages(response, 2).flatMap((status) => {
      const [id, text] = [getString(status, 1), getString(status, 3)]
      // The session reports the upload of the context, with its size.
      return text === '' || text === 'transferring' ? [] : [{ id, status: text }]
    }),
    ...getMessages(response, 3).flatMap((log) => writeOutput(getString(log, 1), getString(log, 4))),
  ]

  return {
    failedStep: (): string | undefined => failedStep,
    toLines(trace: Buffer): TraceLine[] {
      try {
        return convertStatus(readFields(trace))
      } catch (cause) {
        throw malformedError(
          operation,
          'BuildKit sent a progress message that cannot be decoded',
          trace.toString('base64'),
          cause,
        )
      }
    },
  }
}
