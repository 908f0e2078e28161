// The differential test for any Compose projects: `npm run compare -- FOLDER...`. It runs on a host of
// the lab, with the base image in place of every image, and starts no container of a project.
import { basename, resolve } from 'node:path'
import { describeError } from '../src/lib/errors.ts'
import type { ComposeProject } from '../src/spec/compose/model.ts'
import {
  type Comparison,
  compareWithCompose,
  readWithCompose,
} from '../test/support/differential/compare.ts'
import { formatDifference } from '../test/support/differential/differences.ts'
import { BASE, IMAGE } from '../test/support/images.ts'
import type { LabHost } from '../test/support/lab/host.ts'
import { openLab } from '../test/support/lab/lab.ts'

const STAND_IN_FILE = 'compose.override.yaml'

const standInOverrides = ({ services }: ComposeProject): string => {
  const standIn = `{ image: '${BASE}', build: !reset null, pull_policy: !reset null, platform: !reset null }`
  return `services:\n${Object.keys(services)
    .map((name) => `  '${name}': ${standIn}\n`)
    .join('')}`
}

const createExternalResources = async (host: LabHost, project: ComposeProject): Promise<void> => {
  for (const [kind, resources] of [
    ['volume', project.volumes],
    ['network', project.networks],
  ] as const) {
    for (const { name, external } of Object.values(resources ?? {})) {
      // It may exist from an earlier project.
      if (external) await host.tryExec(['docker', kind, 'create', name])
    }
  }
}

const compareFolder = async (host: LabHost, source: string): Promise<Comparison> => {
  const folder = `/srv/${basename(source)}`
  await host.exec(['cp', '-r', source, folder])
  const project = await readWithCompose(host.tryExec, { folder })
  await host.write(`${folder}/${STAND_IN_FILE}`, standInOverrides(project))
  await createExternalResources(host, project)
  return compareWithCompose(host.tryExec, { folder })
}

const folders = process.argv.slice(2).map((folder) => resolve(folder))
if (folders.length === 0) {
  console.error(
    'usage: npm run compare -- FOLDER...   (each with a compose.yaml and no override file)',
  )
  process.exit(2)
}
const lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
let agreeing = 0
try {
  for (const folder of folders) {
    const { containers, problems } = await compareFolder(lab.host('h1'), folder).then(
      (result) => ({ ...result, problems: result.differences.map(formatDifference) }),
      (error: unknown) => ({ containers: 0, problems: [describeError(error)] }),
    )
    if (problems.length === 0) agreeing++
    console.log(
      `${problems.length === 0 ? 'same' : 'DIFFERENT'} ${folder}: ${containers} containers`,
    )
    for (const problem of problems) console.log(`     ${problem}`)
  }
} finally {
  await lab.close()
}
console.log(`${agreeing} of ${folders.length} projects agree`)
process.exitCode = agreeing === folders.length ? 0 : 1
