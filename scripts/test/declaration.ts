// A test file declares its tier and what it needs in its first line:
//
//   // @test tier=slow needs=docker,ansible,example:jobs shares=demo
//
// A file without that line is a unit test of the fast tier.
import { SetupError } from '../setup/errors.ts'
import { EXAMPLES } from '../setup/example.ts'

/** `npm test` runs `fast`. Every other tier has a script `test:TIER` in package.json. */
export const TIERS = ['fast', 'slow', 'proof', 'vm'] as const

export type Tier = (typeof TIERS)[number]

/**
 * - `serf`: the Serf binary, which is copied out of the image
 * - `docker`: an engine with the image `serfnode`; the following imply it
 * - `chromium`: a browser
 * - `compose`: the real Docker Compose
 * - `ansible`: the images with Ansible, and that of a bare host
 * - `arm64`: the image `serfnode:arm64` with its base, and an emulator for them
 * - `newest-engine`: Debian unstable's Docker, for hosts of the lab
 * - `vm`: QEMU, and the disk of a Debian 13 for it
 * - `example:NAME`: the images of examples/NAME
 */
export type Need =
  | 'serf'
  | 'docker'
  | 'chromium'
  | 'compose'
  | 'consul'
  | 'prometheus'
  | 'minio'
  | 'traefik'
  | 'sops'
  | 'age'
  | 'actionlint'
  | 'check-jsonschema'
  | 'restic'
  | 'rsync'
  | 'wireguard'
  | 'python3'
  | 'openssl'
  | 'curl'
  | 'pebble'
  | 'certutil'
  | 'ansible'
  | 'arm64'
  | 'newest-engine'
  | 'vm'
  | `example:${string}`

const NEEDS: readonly Need[] = [
  'serf',
  'docker',
  'chromium',
  'compose',
  'consul',
  'prometheus',
  'minio',
  'traefik',
  'sops',
  'age',
  'actionlint',
  'check-jsonschema',
  'restic',
  'rsync',
  'wireguard',
  'python3',
  'openssl',
  'curl',
  'pebble',
  'certutil',
  'ansible',
  'arm64',
  'newest-engine',
  'vm',
  ...EXAMPLES.map(({ folder }) => `example:${folder}` as const),
]

export type TestFile = {
  /** Relative to the checkout. */
  path: string
  tier: Tier
  needs: Need[]
  /** `needs=none`: the file imports helpers for Serf or Docker, but never calls them. */
  skipsImportCheck: boolean
  /** `shares=NAME`: files with the same name never run at once, for example because of a fixed port. */
  shares?: string
  /** `alone`: runs after all others, because it inspects the whole engine. */
  alone: boolean
  /** `long`: a unit test that starts first, in a process of its own. */
  long: boolean
}

/** The modules through which tests reach what they must declare. */
export const HELPER_MODULES: Partial<Record<Need, string[]>> = {
  docker: [
    'test/support/docker.ts',
    'test/support/lab/engine.ts',
    'test/drivers/docker/real-engine.ts',
    'test/runtime/stand-in-node.ts',
    'scripts/setup/dockerd.ts',
  ],
  serf: ['test/support/serf.ts'],
  chromium: ['test/support/browser.ts'],
  compose: ['test/support/real-compose.ts'],
  ansible: ['test/support/ansible/images.ts'],
  vm: ['test/support/vm/vm.ts'],
}

const DECLARATION = /^\/\/ @test\b(.*)$/m
const SYNTAX = '// @test tier=TIER [needs=NEED,...] [shares=NAME] [alone] [long]'

export const isTier = (name: string): name is Tier => TIERS.some((tier) => tier === name)

export const isUnitTest = ({ needs }: TestFile): boolean => needs.length === 0

/** Reads the declaration from the text of a test file. Throws SetupError `bad_usage` if it is invalid. */
export const parseDeclaration = (path: string, source: string): TestFile => {
  const match = DECLARATION.exec(source)
  if (match && match.index > 0) throw invalid(path, '`// @test` must be the first line')
  const fields = parseFields(path, match?.[1] ?? 'tier=fast')
  const tier = fields.get('tier') ?? ''
  if (!isTier(tier)) throw invalid(path, `tier must be one of ${TIERS.join(', ')}`)
  const needs = fields.get('needs')
  const shares = fields.get('shares')
  const file: TestFile = {
    path,
    tier,
    needs: needs === undefined || needs === 'none' ? [] : parseNeeds(path, needs),
    skipsImportCheck: needs === 'none',
    ...(shares !== undefined && { shares }),
    alone: fields.has('alone'),
    long: fields.has('long'),
  }
  if (isUnitTest(file) && (file.alone || shares !== undefined)) {
    throw invalid(path, '`alone` and `shares` apply only to a file with `needs`')
  }
  return file
}

/** Throws SetupError `bad_usage` if the file imports, directly or not, a helper for an undeclared need. */
export const checkImports = (file: TestFile, imports: ReadonlySet<string>): void => {
  if (file.skipsImportCheck) return
  for (const need of NEEDS.filter((candidate) => !file.needs.includes(candidate))) {
    const helper = HELPER_MODULES[need]?.find((path) => imports.has(path))
    if (helper === undefined) continue
    const fix = isUnitTest(file)
      ? `start the file with \`// @test tier=${need === 'serf' ? 'fast' : 'slow'} needs=${need}\``
      : `add ${need} to \`needs\` in its first line`
    const problem = `${file.path} imports ${helper} but does not declare that it needs ${need}`
    throw new SetupError('bad_usage', `${problem}: ${fix}`)
  }
}

const invalid = (path: string, problem: string): SetupError =>
  new SetupError('bad_usage', `${path}: ${problem}\nThe syntax is: ${SYNTAX}`)

const parseFields = (path: string, line: string): Map<string, string> => {
  const fields = new Map<string, string>()
  for (const word of line.split(/\s+/).filter(Boolean)) {
    if (!/^((tier|needs|shares)=[^=]+|alone|long)$/.test(word)) {
      throw invalid(path, `cannot parse "${word}"`)
    }
    const [key = '', value = ''] = word.split('=')
    if (fields.has(key)) throw invalid(path, `${key} is given twice`)
    fields.set(key, value)
  }
  return fields
}

const parseNeeds = (path: string, list: string): Need[] => {
  const needs = list.split(',').map((name) => {
    const need = NEEDS.find((known) => known === name)
    if (need) return need
    throw invalid(path, `unknown need "${name}"; choose from ${NEEDS.join(', ')}`)
  })
  const needsDocker = needs.some((need) => need !== 'serf')
  return [...new Set<Need>(needsDocker ? ['docker', ...needs] : needs)]
}
