import { type Autoscale, formatSchedule, type Schedule } from '../../spec/service/policies.ts'
import { formatGoDuration } from '../../spec/units.ts'
import type { ProtectionView } from '../custody-view.ts'

export const formatPeriod = (ms: number): string =>
  formatGoDuration(ms * 1e6).replace(/(?<=h)0m0s$|(?<=m)0s$/, '')

export const describeProtection = (protection: ProtectionView | undefined): string => {
  if (!protection) return 'no standby copy'
  const { every_ms, host, failover } = protection
  const copy = `a standby copy every ${formatPeriod(every_ms)}${host ? ` on ${host}` : ''}`
  return failover
    ? `${copy}, with failover after ${formatPeriod(failover.after_ms)} and a loss of up to ${formatPeriod(failover.max_loss_ms)}`
    : `${copy}, without failover`
}

export const describeSchedule = (schedule: Schedule): string => {
  const limit = schedule.timeout ? `, timeout ${formatPeriod(schedule.timeout)}` : ''
  return `${formatSchedule(schedule)}, deadline ${formatPeriod(schedule.deadline)}${limit}`
}

export const describeAutoscale = ({
  min,
  max,
  metric,
  target,
  scale_down_after,
}: Autoscale): string =>
  `${min} to ${max} replicas at ${target}${metric === 'cpu' ? '% CPU' : ' connections'}, down after ${formatPeriod(scale_down_after)}`
