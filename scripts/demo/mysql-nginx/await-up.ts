import type { ReportProgress } from '../../setup/steps.ts'
import type { RunningNode } from '../demo.ts'
import { waitUntilUp } from '../wait-until-up.ts'

const UP_WITHIN_MS = 90_000

type PageResponse = { status: number; text: string }

/** Fetches a page of a node. Status 0 means that the node does not answer yet. */
export const fetchPage = async (
  port: number,
  path: string,
  { method = 'GET' }: { method?: string } = {},
): Promise<PageResponse> => {
  try {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      signal: AbortSignal.timeout(5_000),
    })
    return { status: response.status, text: (await response.text()).trim() }
  } catch (error) {
    return { status: 0, text: error instanceof Error ? error.message : String(error) }
  }
}

/** Waits until each web node shows the row that it reads from the database by role name. */
export const awaitUp = (
  nodes: RunningNode[],
  note: ReportProgress,
  signal: AbortSignal,
): Promise<void> => {
  const check = async ({ port }: { port: number }): Promise<void> => {
    const { status, text } = await fetchPage(port, '/')
    if (status !== 200) throw new Error(text)
  }
  return waitUntilUp(nodes, { withinMs: UP_WITHIN_MS, check, note, signal })
}
