import type { Release } from '../app/compose-file.ts'
import { COMPOSE_FILE } from '../app/install.ts'
import type { Action, Intent, Situation } from './kind.ts'

const UP = ['up', '-f', COMPOSE_FILE]

/** Without `--build`, `up` has to deploy the latest image, whichever host built it. */
const release = ({ step, builds }: Situation, changes: Partial<Release> = {}): Intent => ({
  argv: UP,
  file: { release: step, build: builds.at(-1) ?? 0, ...changes },
})

const goodRelease = (situation: Situation, changes?: Partial<Release>): Intent => ({
  ...release(situation, changes),
  outcome: { release: [situation.step], build: situation.builds },
})

export const RELEASE_ACTIONS: Action[] = [
  { type: 'action', name: 'update', intend: goodRelease },
  {
    type: 'action',
    name: 'new-image',
    intend: ({ step }) => ({
      argv: [...UP, '--build'],
      file: { release: step, build: step },
      outcome: { release: [step], build: [step] },
    }),
  },
  {
    // It takes long enough for a fault to interrupt it.
    type: 'action',
    name: 'migration',
    intend: (situation) =>
      goodRelease(situation, {
        migration: `SELECT pg_sleep(3); ALTER TABLE rows ADD COLUMN c${situation.step} int`,
      }),
  },
  {
    type: 'action',
    name: 'broken-update',
    intend: (situation) => release(situation, { isBroken: true }),
  },
  {
    type: 'action',
    name: 'broken-migration',
    intend: (situation) => release(situation, { migration: 'SELECT 1 / 0' }),
  },
  {
    type: 'action',
    name: 'rollback',
    intend: ({ previous }) => ({
      argv: ['rollback', 'web'],
      ...(previous && { outcome: { release: [previous.release], build: [previous.build] } }),
    }),
  },
]
