import { requiresLogin } from '../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CliError } from '../cli-error.ts'
import { findBuildkitFeatures, findSyntaxDirective } from './needs-buildkit.ts'

type Failed = { tag: string; dockerfile: string; step: string | undefined }

const NEWER = '# syntax=docker/dockerfile:1'

/** Which line the engine's builder did not understand, though a newer one may. */
const tooNew = (words: string, dockerfile: string): string | undefined => {
  const [, unknown, refused] =
    /unknown flag: (?:--)?([\w-]+)|--([\w-]+) option requires BuildKit/i.exec(words) ?? []
  const flag = unknown ?? refused
  const isText = /unknown instruction/i.test(words)
  const line = Number(/line (\d+)/.exec(words)?.[1] ?? Number.POSITIVE_INFINITY)
  const need = findBuildkitFeatures(dockerfile).findLast(
    ({ what, line: at }) =>
      at <= line && (flag ? what.includes(` --${flag}`) : isText && what.includes('<<')),
  )
  if (!need) return undefined
  const place = `Dockerfile:${need.line}: ${need.what}`
  if (refused)
    return `${place}: needs BuildKit, which this engine does not have: update Docker there`
  if (findSyntaxDirective(dockerfile)) return undefined
  return `${place}: is newer than this engine's BuildKit. Put this line first in the Dockerfile, so that the engine pulls a newer Dockerfile frontend:\n${NEWER}`
}

const hintFor = (words: string, { dockerfile, step }: Failed): string | undefined => {
  const syntax = findSyntaxDirective(dockerfile)
  if (syntax && step === undefined && words.includes('docker/dockerfile')) {
    return `Dockerfile:${syntax.line}: the engine cannot pull ${syntax.value}. Without this line, the engine uses its built-in Dockerfile frontend`
  }
  if (requiresLogin(words) && !words.includes('does not exist')) {
    return 'its base image needs a login: docker login REGISTRY, then build again'
  }
  const missing = /no such host|connection refused|not found|denied|does not exist/i.test(words)
  if (missing && (step === undefined || / : FROM /i.test(step))) {
    return 'its base image is not on this engine: build or load it, or choose another with --from'
  }
  return tooNew(words, dockerfile)
}

/** What the user is told when the engine did not build the image; other errors stay as they are. */
export const explainBuildFailure = (cause: unknown, failed: Failed): unknown => {
  if (!isDockerError(cause) || cause.code === 'unreachable' || cause.code === 'denied') return cause
  const step = (cause.facts['step'] as string | undefined) ?? failed.step
  const words = String(cause.facts['message'] ?? cause.message)
  const at = step === undefined ? '' : ` at ${step}`
  const hint = hintFor(words, { ...failed, step })
  return new CliError('failed', `build ${failed.tag}${at}: ${words}`, { ...(hint && { hint }) })
}
