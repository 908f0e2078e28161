// A host runs a system service from the image of its own node. The reconciler gets a version that
// includes this image, so a new node replaces the container. Other hosts hear the record's version.
import { mapValues } from 'es-toolkit'
import { stableHash } from '../lib/hash.ts'
import type { HostAssignments, ServiceAssignment } from '../runtime/replicas/assignments.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { isSystemSpec } from '../spec/service/service-spec.ts'

export const bindNodeImage = (image: string) => {
  const prefix = stableHash(image).slice(0, 12)
  const toShared = <Versioned extends { version: string }>(each: Versioned): Versioned =>
    each.version.startsWith(prefix) ? { ...each, version: each.version.slice(prefix.length) } : each

  /** Hosts take no turns: one whose container fails would keep the others on an old image. */
  const toLocal = ({ updateUpTo: _, spec, ...assignment }: ServiceAssignment) => ({
    ...assignment,
    spec: { ...spec, image, version: `${prefix}${spec.version}` },
  })

  return {
    toLocalAssignments: (assignments: HostAssignments): HostAssignments =>
      mapValues(assignments, (project) => ({
        ...project,
        services: mapValues(project.services, (each) =>
          isSystemSpec(each.spec) ? toLocal(each) : each,
        ),
      })),
    toSharedReports: (reports: ReadonlyMap<string, ReplicaReport>): Map<string, ReplicaReport> =>
      new Map(
        [...reports].map(([key, report]) => [
          key,
          toShared(report.trouble ? { ...report, trouble: toShared(report.trouble) } : report),
        ]),
      ),
  }
}
