import { basename } from 'node:path'

/** Edits block-style files, by base name, as the output of `volume convert` says. It adds the standby copy too. */
export const followFileChanges = (
  files: Record<string, string>,
  output: string,
): Record<string, string> => {
  const texts = Object.fromEntries(
    Object.entries(files).map(([name, text]) => [name, text.split('\n')]),
  )
  const [, standby] = /declare the volume as\n(.*)/.exec(output) ?? []
  const edits = /^(\S+?)(?::(\d+))?: (replace|add) .*\n(volumes:\n)?(.*)/gm
  for (const [, file = '', line, verb, heading = '', entry = ''] of output.matchAll(edits)) {
    const lines = texts[basename(file)]!
    const index = Number(line ?? lines.length) - 1
    if (verb === 'add') lines[index] += `\n${heading}${standby ?? entry}`
    else {
      const column = lines[index]!.indexOf('- ') + 2
      lines[index] = lines[index]!.slice(0, column) + entry.trim()
      for (let next = index + 1; lines[next]?.startsWith(' '.repeat(column)); next++)
        lines[next] = ''
    }
  }
  return Object.fromEntries(Object.entries(texts).map(([name, lines]) => [name, lines.join('\n')]))
}
