import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Setup } from '../../cli/config/layouts/layout.ts'
import { ROOT } from '../../support/docs.ts'

export const POLICY_GUIDES = ['alerts', 'schedules', 'autoscaling']

/** The project with which a guide opens. */
export const readGuideProject = (guide: string): Setup => {
  const page = readFileSync(join(ROOT, 'docs/guides', `${guide}.md`), 'utf8')
  const file = /```yaml\n([\s\S]*?)```/.exec(page)![1]!
  return {
    files: {
      'compose.yaml': file.includes('services:') ? file : `${file}services: {web: {image: a}}\n`,
    },
    env: { NTFY_URL: 'https://example.com/a$b', HEARTBEAT_URL: 'https://example.com/beat' },
  }
}
