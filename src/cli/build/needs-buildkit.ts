/** Something in a Dockerfile that the classic builder cannot do, or leaves out without a word. */
export type BuildkitFeature = {
  line: number
  /** `RUN --mount=type=cache,target=/c`, `COPY <<EOF`, `ARG TARGETARCH`. */
  what: string
}

const DIRECTIVE = /^\s*#\s*(\w+)\s*=\s*(\S+)/
const HEREDOC = /(?:^|\s)\d*<<(-?)\s*(["']?)([^\s<"']+)\2(?=\s|$)/g
/** What the classic builder knows besides; an unknown one is refused by BuildKit too. */
const CLASSIC_FLAG = /^--(from|chown)=/
/** BuildKit gives these a value by itself. */
const PLATFORM = '(?:TARGET|BUILD)(?:PLATFORM|OS|ARCH|VARIANT)'
const PLATFORM_ARG = new RegExp(`^${PLATFORM}$`)
const PLATFORM_FLAG = new RegExp(`^--platform=.*\\$\\{?${PLATFORM}\\b`)
const STANDARD_SYNTAX = /^(docker\.io\/)?docker\/dockerfile(-upstream)?([:@]|$)/

/** The directives at the top: `# syntax=docker/dockerfile:1`. */
const directivesOf = (lines: readonly string[]): Map<string, { line: number; value: string }> => {
  const found = new Map<string, { line: number; value: string }>()
  for (const [at, text] of lines.entries()) {
    const [, name = '', value = ''] = DIRECTIVE.exec(text) ?? []
    if (!/^(syntax|escape|check)$/i.test(name)) break
    found.set(name.toLowerCase(), { line: at + 1, value })
  }
  return found
}

/** The line that names the image by which BuildKit reads the Dockerfile. */
export const findSyntaxDirective = (
  dockerfile: string,
): { line: number; value: string } | undefined => directivesOf(linesOf(dockerfile)).get('syntax')

const linesOf = (text: string): string[] => text.replace(/^\uFEFF/, '').split(/\r?\n/)

/** Where the text of a heredoc ends; undefined when it does not, and so is none. */
const endOf = (lines: readonly string[], from: number, [, dash, , name]: RegExpMatchArray) => {
  const end = lines.findIndex(
    (line, at) => at >= from && (dash === '-' ? line.replace(/^\t+/, '') : line) === name,
  )
  return end < 0 ? undefined : end + 1
}

const needsOfInstruction = (name: string, rest: string): string[] => {
  const flags = /^(?:--\S+\s+)*/.exec(rest)?.[0].split(/\s+/).filter(Boolean) ?? []
  if (name === 'FROM') return flags.filter((flag) => PLATFORM_FLAG.test(flag))
  if (name === 'ARG') return rest.split(/\s+/).filter((word) => PLATFORM_ARG.test(word))
  if (!['RUN', 'COPY', 'ADD'].includes(name)) return []
  return flags.filter((flag) => name === 'RUN' || !CLASSIC_FLAG.test(flag))
}

/** What of the Dockerfile needs BuildKit, in its order. A plain one that only names its syntax does not. */
export const findBuildkitFeatures = (dockerfile: string): BuildkitFeature[] => {
  const lines = linesOf(dockerfile)
  const directives = directivesOf(lines)
  const syntax = directives.get('syntax')
  const goesOn = directives.get('escape')?.value === '`' ? /`[ \t]*$/ : /\\[ \t]*$/
  const needs: BuildkitFeature[] = []
  if (syntax && !STANDARD_SYNTAX.test(syntax.value)) {
    needs.push({ line: syntax.line, what: `syntax=${syntax.value}` })
  }
  for (let at = 0; at < lines.length; ) {
    const line = at + 1
    let text = ''
    for (let isOpen = true; isOpen && at < lines.length; at++) {
      const part = lines[at] ?? ''
      // Within an instruction, comments and empty lines do not count.
      if (/^\s*(#|$)/.test(part)) isOpen = text !== ''
      else {
        text += part.replace(goesOn, ' ')
        isOpen = goesOn.test(part)
      }
    }
    const [, word = '', rest = ''] = /^\s*(?:ONBUILD\s+)?(\w+)\s+(.*)$/is.exec(text) ?? []
    const name = word.toUpperCase()
    for (const what of needsOfInstruction(name, rest)) needs.push({ line, what: `${name} ${what}` })
    if (!['RUN', 'COPY', 'ADD'].includes(name) || rest.startsWith('[')) continue
    for (const heredoc of rest.matchAll(HEREDOC)) {
      const end = endOf(lines, at, heredoc)
      if (end === undefined) break
      needs.push({ line, what: `${name} ${heredoc[0].trim()}` })
      at = end
    }
  }
  return needs
}

/** Warnings about what only `docker buildx build` hands over; without it, a step may fail or do something else. */
export const unsupportedMountWarnings = (needs: readonly BuildkitFeature[]): string[] =>
  needs
    .filter(({ what }) => /^RUN --mount=\S*\btype=(secret|ssh)\b/.test(what))
    .map(
      ({ line, what }) =>
        `Dockerfile:${line}: ${what}: serfnode build has no secrets and no ssh keys to give; build with: docker buildx build --secret ... --ssh ...`,
    )
