// Up to 1.1.0, for running hosts. Their router has version 1, and outlives an upgrade of the node: it
// can read today's files, and lacks nothing that is worth a cut connection.
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { ROUTER_VERSION_LABEL } from '../router/router-container.ts'

/** A router of version 1 asks Docker's resolver instead. */
export const hasDnsForwarder = ({ Config }: Pick<ContainerInspect, 'Config'>): boolean =>
  Config.Labels[ROUTER_VERSION_LABEL] !== '1'

export const isRunningFirstRouter = ({ Config, State }: ContainerInspect): boolean =>
  State.Running && Config.Labels[ROUTER_VERSION_LABEL] === '1'
