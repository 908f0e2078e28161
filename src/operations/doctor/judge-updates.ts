import { DAY_MS } from '../../lib/time.ts'
import { MAX_PACKAGE_AGE_MS } from '../base-image/package-date.ts'
import { ok, unchecked, type Verdict, warning } from './finding.ts'
import { type Observation, toFix } from './observation.ts'

/** The HTTPS proxy runs the image of its node. The router may have an older one. */
export const judgePackages = (observation: Observation): Verdict => {
  const { host, engine } = observation
  if (!engine.value) return unchecked(engine.problem)
  const { node, router = 0 } = engine.value.packageAgeMs
  const ages = [
    ['its node and HTTPS proxy', node],
    ['its router', router],
  ] as const
  const old = ages.filter(([, ageMs]) => ageMs > MAX_PACKAGE_AGE_MS)
  if (old.length === 0) return ok("Debian's packages are at most 30 days old")
  const parts = old.map(([name, ageMs]) => `${Math.floor(ageMs / DAY_MS)} days old in ${name}`)
  const step =
    router > MAX_PACKAGE_AGE_MS
      ? {
          text: "get their security fixes, which ends the router's connections once",
          command: `serfnode upgrade --routers ${host.name}`,
        }
      : { text: 'get their security fixes', command: `serfnode upgrade ${host.name}` }
  return warning(`Debian's packages are ${parts.join(', and ')}`, toFix(observation, step))
}

export const judgeReboot = (observation: Observation): Verdict => {
  const { host, hostNetwork } = observation
  if (!hostNetwork.value) return unchecked(hostNetwork.problem)
  const { wantsReboot } = hostNetwork.value
  if (wantsReboot === undefined) return unchecked('a container cannot read its /run')
  if (!wantsReboot) return ok('it has no /run/reboot-required')
  return warning(
    'an update of its system needs a reboot (/run/reboot-required)',
    toFix(observation, { text: 'reboot it', command: `serfnode host reboot ${host.name}` }),
  )
}
