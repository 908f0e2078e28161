import type { Serfnode } from '../../src/api/client/index.ts'

type Listed = { index: string; stale: boolean; alive: number }

/** The list of members that a node shows, as it changes: asking for nothing, it is told. */
export const followMembers = (api: Serfnode): (() => Listed | undefined) => {
  let last: Listed | undefined
  const follow = async (): Promise<void> => {
    for await (const { index, stale, members } of api.watch('members')) {
      last = { index, stale, alive: members.filter(({ status }) => status === 'alive').length }
    }
  }
  // What does not come is waited for in vain, and that is said there.
  void follow().catch(() => {})
  return () => last
}
