import type { IngressRequest } from '../ingress/ingress-request.ts'
import type { AlertSettings } from './policies.ts'
import type { ProjectHandler } from './project-handlers.ts'

/** What `up` stores besides the specs of services. */
export type ProjectSettings = {
  handlers: readonly ProjectHandler[]
  alerts: AlertSettings
  ingress?: IngressRequest
}
