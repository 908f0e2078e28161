import type { PreviousLog } from '../../../src/spec/task/previous-log.ts'

export const previousLog = (
  changes: Partial<PreviousLog> = {},
  text = 'no database',
): PreviousLog => ({
  id: 'c1',
  container: 'shop-web-1',
  project: 'shop',
  service: 'web',
  number: 1,
  version: 'v2',
  release: 2,
  created: '2027-01-15T08:00:00Z',
  ended: '2027-01-15T08:00:02.5Z',
  exit_code: 1,
  ending: 'exited with code 1',
  failed: true,
  removed: true,
  lines: [{ time: '2027-01-15T08:00:01Z', stream: 'stderr', text }],
  ...changes,
})
