// Gives the same commands to Docker Compose on one host and to Serfnode on another, and compares the
// outcome of each. SEQUENCES=NAME,NAME runs only these.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../../scripts/setup/paths.ts'
import { BASE, IMAGE } from '../../images.ts'
import { type Lab, openLab } from '../../lab/lab.ts'
import { noLab } from '../../lab/requirements.ts'
import { realCompose } from '../../real-compose.ts'
import { installTool, playSequence } from './play.ts'
import { compareOutcomes, listSteps, type Sequence } from './sequence.ts'
import { server } from './services.ts'

/** Keeps the node, which the last `down` on a host removes. */
const BYSTANDER: Sequence = {
  name: 'bystander',
  title: 'another project',
  files: { 'compose.yaml': { services: { idle: server() } } },
  steps: ['compose up -d'],
}

export const describeSequences = (subject: string, sequences: readonly Sequence[]): void => {
  const wanted = process.env['SEQUENCES']?.split(',')
  const selected = sequences.filter(({ name }) => wanted?.includes(name) ?? true)
  if (selected.length === 0) return
  describe(`Serfnode and Compose agree on ${subject}`, { skip: noLab() }, () => {
    let lab: Lab
    before(async () => {
      lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
      await installTool(lab.host('h1'), await realCompose())
      await installTool(lab.host('h2'), `node ${join(DIST, 'cli.cjs')} compose`)
      const [started] = await playSequence(lab.host('h2'), BYSTANDER)
      assert.equal(started?.outcome['idle-1'], 'new v1 running', started?.log)
    })
    after(() => lab?.close())

    for (const sequence of selected)
      test(`${sequence.name}: ${sequence.title}`, () => assertAgreement(lab, sequence))
  })
}

const assertAgreement = async (lab: Lab, sequence: Sequence): Promise<void> => {
  const [compose, serfnode] = await Promise.all([
    playSequence(lab.host('h1'), sequence),
    playSequence(lab.host('h2'), sequence),
  ])
  const report = listSteps(sequence).flatMap((step, index) => {
    const [theirs, ours] = [compose[index]!, serfnode[index]!]
    const differences = compareOutcomes(step, theirs.outcome, ours.outcome)
    if (differences.length === 0) return []
    const details = [...differences, quote('Compose', theirs.log), quote('Serfnode', ours.log)]
    return [`step ${index + 1}: ${step.line}`, ...details].join('\n  ')
  })
  assert.ok(report.length === 0, report.join('\n'))
}

const quote = (tool: string, log: string): string =>
  `${tool} ended with: ${JSON.stringify(log.slice(-400))}`
