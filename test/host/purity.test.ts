import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const FOLDER = join(ROOT, 'src/host')
const IO_MODULE =
  /'(node:(fs|net|tls|dgram|dns|http[s2]?|child_process)(\/\w+)?|[./]+lib\/(files|state-file|net)\.ts)'/g
/** These come from modules of which host/ may use the rest. */
const FILE_ACCESS = /\b(openHostStore|readTableFile|readHardwareId)\b/g
const REAL_CLOCK =
  /\b(Date\.now|new Date\(\)|performance\.|process\.(hrtime|uptime)|monotonicNow|wallClockOffsetMs|alignedDelayMs|pollUntil\((?!.*\bnow\b))/g

const findUses = (pattern: RegExp): string[] =>
  readdirSync(FOLDER, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) =>
      (readFileSync(join(FOLDER, file), 'utf8').match(pattern) ?? []).map(
        (use) => `${file}: ${use}`,
      ),
    )

describe('src/host', () => {
  test('opens no socket, file or process', () => {
    assert.deepEqual([IO_MODULE, FILE_ACCESS].flatMap(findUses), [])
  })

  test('reads only the clock that it is given', () => {
    assert.deepEqual(findUses(REAL_CLOCK), [])
  })
})
