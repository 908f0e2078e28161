// Compares the alerts, handlers, schedules, autoscaling and protection before and after an `up`. Pure.

import type { SettingView } from '../../../views/setting-view.ts'

export type SettingChange = Pick<SettingView, 'kind' | 'name'> & {
  /** `replace`: a receiver gets another URL in the same domain. */
  action: 'add' | 'remove' | 'change' | 'replace'
  from?: string
  to?: string
}

const hasSameName = (a: SettingView, b: SettingView): boolean =>
  a.kind === b.kind && a.name === b.name

const isSame = (a: SettingView, b: SettingView): boolean => hasSameName(a, b) && a.hash === b.hash

/** Several receivers may have one name. */
export const findSettingChanges = (
  before: readonly SettingView[],
  after: readonly SettingView[],
): SettingChange[] => {
  const gone = new Set(before.filter((old) => !after.some((next) => isSame(old, next))))
  const changes = after.flatMap((next): SettingChange[] => {
    const { kind, name, value: to } = next
    const kept = before.find((each) => isSame(each, next))
    if (kept?.value === to) return []
    const old = kept ?? [...gone].find((each) => hasSameName(each, next))
    if (!old) return [{ kind, name, action: 'add', to }]
    gone.delete(old)
    const action = kind === 'alerts' && !kept ? 'replace' : 'change'
    return [{ kind, name, action, from: old.value, to }]
  })
  const removals = [...gone].map(
    ({ kind, name, value }): SettingChange => ({ kind, name, action: 'remove', from: value }),
  )
  return [...removals, ...changes]
}
