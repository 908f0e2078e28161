import type { Setup } from '../../cli/config/layouts/layout.ts'
import { snippet } from '../../support/docs.ts'

/** The page and the heading of each policy's example. */
const EXAMPLES: Record<string, [page: string, heading: string]> = {
  alerts: ['operate/alerts.md', 'Set up receivers'],
  schedules: ['deploy/jobs.md', 'Run a job on a schedule'],
  autoscaling: ['deploy/scaling.md', 'Scale with the load'],
}

export const POLICY_GUIDES = Object.keys(EXAMPLES)

/** The project with which a guide introduces its policy. */
export const readGuideProject = (guide: string): Setup => {
  const file = snippet(...EXAMPLES[guide]!, 'yaml')
  return {
    files: {
      'compose.yaml': file.includes('services:') ? file : `${file}services: {web: {image: a}}\n`,
    },
    env: { NTFY_URL: 'https://example.com/a$b', HEARTBEAT_URL: 'https://example.com/beat' },
  }
}
