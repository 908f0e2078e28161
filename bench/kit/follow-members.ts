import type { Serfnode } from '../../src/api/client/index.ts'

type MemberListState = { index: string; stale: boolean; alive: number }

/** Watches a node's member list without polling. Returns a getter for the latest state. */
export const followMembers = (api: Serfnode): (() => MemberListState | undefined) => {
  let last: MemberListState | undefined
  const follow = async (): Promise<void> => {
    for await (const { index, stale, members } of api.watch('members')) {
      last = { index, stale, alive: members.filter(({ status }) => status === 'alive').length }
    }
  }
  // If the watch fails, the caller's wait times out and reports it.
  void follow().catch(() => {})
  return () => last
}
