/** A Dockerfile feature that the classic builder rejects or silently ignores. */
type BuildkitFeature = {
  line: number
  /** `RUN --mount=type=cache,target=/c`, `COPY <<EOF`, `ARG TARGETARCH`. */
  snippet: string
}

const DIRECTIVE = /^\s*#\s*(\w+)\s*=\s*(\S+)/
const HEREDOC = /(?:^|\s)\d*<<(-?)\s*(["']?)([^\s<"']+)\2(?=\s|$)/g
/** The COPY and ADD flags that the classic builder supports. BuildKit rejects unknown ones too. */
const CLASSIC_FLAG = /^--(from|chown)=/
/** Build arguments that only BuildKit sets automatically. */
const PLATFORM = '(?:TARGET|BUILD)(?:PLATFORM|OS|ARCH|VARIANT)'
const PLATFORM_ARG = new RegExp(`^${PLATFORM}$`)
const PLATFORM_FLAG = new RegExp(`^--platform=.*\\$\\{?${PLATFORM}\\b`)
const STANDARD_SYNTAX = /^(docker\.io\/)?docker\/dockerfile(-upstream)?([:@]|$)/

/** The parser directives at the top of the file, such as `# syntax=docker/dockerfile:1`. */
const parseDirectives = (
  lines: readonly string[],
): Map<string, { line: number; value: string }> => {
  const directives = new Map<string, { line: number; value: string }>()
  for (const [index, text] of lines.entries()) {
    const [, name = '', value = ''] = DIRECTIVE.exec(text) ?? []
    if (!/^(syntax|escape|check)$/i.test(name)) break
    directives.set(name.toLowerCase(), { line: index + 1, value })
  }
  return directives
}

/** The `# syntax=` directive, which names the frontend image that parses the Dockerfile. */
export const findSyntaxDirective = (
  dockerfile: string,
): { line: number; value: string } | undefined =>
  parseDirectives(splitLines(dockerfile)).get('syntax')

const splitLines = (text: string): string[] => text.replace(/^\uFEFF/, '').split(/\r?\n/)

/**
 * The index of the line after a heredoc. Undefined if it has no terminator, and so is not a
 * heredoc.
 */
const findHeredocEnd = (
  lines: readonly string[],
  from: number,
  [, dash, , name]: RegExpMatchArray,
) => {
  const end = lines.findIndex(
    (line, index) => index >= from && (dash === '-' ? line.replace(/^\t+/, '') : line) === name,
  )
  return end < 0 ? undefined : end + 1
}

const instructionFeatures = (name: string, rest: string): string[] => {
  const flags = /^(?:--\S+\s+)*/.exec(rest)?.[0].split(/\s+/).filter(Boolean) ?? []
  if (name === 'FROM') return flags.filter((flag) => PLATFORM_FLAG.test(flag))
  if (name === 'ARG') return rest.split(/\s+/).filter((word) => PLATFORM_ARG.test(word))
  if (!['RUN', 'COPY', 'ADD'].includes(name)) return []
  return flags.filter((flag) => name === 'RUN' || !CLASSIC_FLAG.test(flag))
}

/**
 * Lists the features that need BuildKit, in file order. The standard `# syntax=` directive alone
 * does not.
 */
export const findBuildkitFeatures = (dockerfile: string): BuildkitFeature[] => {
  const lines = splitLines(dockerfile)
  const directives = parseDirectives(lines)
  const syntax = directives.get('syntax')
  const continuation = directives.get('escape')?.value === '`' ? /`[ \t]*$/ : /\\[ \t]*$/
  const features: BuildkitFeature[] = []
  if (syntax && !STANDARD_SYNTAX.test(syntax.value)) {
    features.push({ line: syntax.line, snippet: `syntax=${syntax.value}` })
  }
  for (let index = 0; index < lines.length; ) {
    const line = index + 1
    let text = ''
    for (let isContinued = true; isContinued && index < lines.length; index++) {
      const part = lines[index] ?? ''
      // Comments and empty lines do not end a continued instruction.
      if (/^\s*(#|$)/.test(part)) isContinued = text !== ''
      else {
        text += part.replace(continuation, ' ')
        isContinued = continuation.test(part)
      }
    }
    const [, word = '', rest = ''] = /^\s*(?:ONBUILD\s+)?(\w+)\s+(.*)$/is.exec(text) ?? []
    const name = word.toUpperCase()
    for (const snippet of instructionFeatures(name, rest))
      features.push({ line, snippet: `${name} ${snippet}` })
    if (!['RUN', 'COPY', 'ADD'].includes(name) || rest.startsWith('[')) continue
    for (const heredoc of rest.matchAll(HEREDOC)) {
      const end = findHeredocEnd(lines, index, heredoc)
      if (end === undefined) break
      features.push({ line, snippet: `${name} ${heredoc[0].trim()}` })
      index = end
    }
  }
  return features
}

/**
 * Warns about secret and ssh mounts, which only `docker buildx build` can supply. The step may fail
 * or misbehave.
 */
export const unsupportedMountWarnings = (features: readonly BuildkitFeature[]): string[] =>
  features
    .filter(({ snippet }) => /^RUN --mount=\S*\btype=(secret|ssh)\b/.test(snippet))
    .map(
      ({ line, snippet }) =>
        `Dockerfile:${line}: ${snippet}: serfnode build cannot supply secrets or ssh keys; build with: docker buildx build --secret ... --ssh ...`,
    )
