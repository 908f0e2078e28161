import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

export const ROOT = resolve(import.meta.dirname, '../..')

type DocCommand = { command: string; output: string[] }

/** The console blocks below a `tour` mark: every command with the output below it. */
export const readTour = (text: string): DocCommand[] =>
  [...text.matchAll(/<!-- tour -->\n```console\n([\s\S]*?)```/g)].flatMap(([, block = '']) => {
    const shown: DocCommand[] = []
    for (const line of block.trimEnd().split('\n')) {
      if (line.startsWith('$ ')) shown.push({ command: line.slice(2), output: [] })
      else shown.at(-1)?.output.push(line)
    }
    return shown
  })

/** The first block of `language` below a heading of a page in docs/. */
export const snippet = (page: string, heading: string, language: string): string => {
  const text = readFileSync(join(ROOT, 'docs', page), 'utf8')
  const part = text.split(`## ${heading}\n`)[1] ?? ''
  const found = new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``).exec(part)?.[1]
  if (found === undefined) throw new Error(`${page}: ${heading}: no ${language}`)
  return found
}

/** Removes what differs between runs: numbers, ids, the order of tags, the width of columns. */
export const normalizeOutput = (line: string): string =>
  line
    .replace(/\b\w+=\S+/g, (tags) => tags.split(',').sort().join(','))
    .replace(/\b(\d+[smhd])+\b/g, '#')
    .replace(/([-.])[0-9a-f]{6}\b/g, '$1#')
    .replace(/\d+(\.\d+)*/g, '#')
    .replace(/\s+/g, ' ')
    .trim()

/** Generous, because some commands start a whole cluster. */
const COMMAND_TIMEOUT_MS = 600_000

/** Runs a command of the docs verbatim in the checkout. */
export const runDocCommand = (command: string): Promise<{ code: number; output: string }> =>
  new Promise((done) => {
    const plain = {
      npm_config_loglevel: 'error',
      npm_config_update_notifier: 'false',
      // Outside CI, npm shows a spinner on a terminal.
      npm_config_progress: 'false',
      NO_COLOR: '1',
    }
    const env = { ...process.env, ...plain, COLUMNS: '100', SHELL: '/bin/sh' }
    const options = { cwd: ROOT, env, timeout: COMMAND_TIMEOUT_MS }
    // A reader runs it on a terminal.
    const onTerminal = ['-qec', command, '/dev/null']
    execFile('script', onTerminal, options, (error, stdout) => {
      const code = error ? (typeof error.code === 'number' ? error.code : 1) : 0
      done({ code, output: stdout.replaceAll('\r\n', '\n') })
    })
  })
