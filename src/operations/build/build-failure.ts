import { parseBuildError } from '../../drivers/docker/causes.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { redactUrls } from './build-output.ts'
import { findBuildkitFeatures, findSyntaxDirective } from './needs-buildkit.ts'

type FailedBuild = {
  tag: string
  dockerfile: string
  step: string | undefined
  /** Whether the command has `--from`. */
  mayChooseBase?: boolean
}

const SYNTAX_DIRECTIVE = '# syntax=docker/dockerfile:1'

/** A hint for a line that this engine's builder does not understand but a newer one would. */
const unsupportedFeatureHint = (message: string, dockerfile: string): string | undefined => {
  const {
    unknownFlag,
    buildkitFlag,
    hasUnknownInstruction: mayBeHeredoc,
    line,
  } = parseBuildError(message)
  const flag = unknownFlag ?? buildkitFlag
  const feature = findBuildkitFeatures(dockerfile).findLast(
    ({ snippet, line: featureLine }) =>
      featureLine <= line &&
      (flag ? snippet.includes(` --${flag}`) : mayBeHeredoc && snippet.includes('<<')),
  )
  if (!feature) return undefined
  const location = `Dockerfile:${feature.line}: ${feature.snippet}`
  if (buildkitFlag)
    return `${location}: needs BuildKit, which this engine does not have: update Docker there`
  if (findSyntaxDirective(dockerfile)) return undefined
  return `${location}: is newer than this engine's BuildKit. Put this line first in the Dockerfile, so that the engine pulls a newer Dockerfile frontend:\n${SYNTAX_DIRECTIVE}`
}

const findHint = (
  message: string,
  { dockerfile, step, mayChooseBase = true }: FailedBuild,
): string | undefined => {
  const {
    deniedEntitlement: entitlement,
    namesFrontend,
    needsLogin,
    mayLackImage,
  } = parseBuildError(message)
  if (entitlement)
    return `allow it in the engine's daemon.json: {"builder": {"entitlements": {"${entitlement.replace('.', '-')}": true}}}`
  const syntax = findSyntaxDirective(dockerfile)
  if (syntax && step === undefined && namesFrontend) {
    return `Dockerfile:${syntax.line}: the engine cannot pull ${syntax.value}. Without this line, the engine uses its built-in Dockerfile frontend`
  }
  if (needsLogin) {
    return 'its base image needs a login: docker login REGISTRY, then build again'
  }
  if (mayLackImage && dockerfile !== '' && (step === undefined || / : FROM /i.test(step))) {
    const choice = mayChooseBase ? ', or choose another with --from' : ''
    return `its base image is not on this engine: build or load it${choice}`
  }
  return unsupportedFeatureHint(message, dockerfile)
}

/** Turns a failed build into a CommandError with a hint. Other errors are returned unchanged. */
export const explainBuildFailure = (cause: unknown, failed: FailedBuild): unknown => {
  if (!isDockerError(cause) || cause.code === 'unreachable' || cause.code === 'denied') return cause
  const step = (cause.facts['step'] as string | undefined) ?? failed.step
  const message = String(cause.facts['message'] ?? cause.message)
  const stepSuffix = step === undefined ? '' : ` at ${step}`
  const hint = findHint(message, { ...failed, step })
  return new CommandError('failed', redactUrls(`build ${failed.tag}${stepSuffix}: ${message}`), {
    ...(hint && { hint }),
  })
}
