import { type OutputContext, runOutputLoop } from '../../cluster/outputs/output.ts'
import { compileTemplate, type TemplateRenderer } from '../../lib/template.ts'
import { pause } from '../../lib/time.ts'
import { type TemplateData, type TemplateSource, templateData } from './template-data.ts'

/** A file of a child that is made from the catalog. */
export type ChildTemplate = {
  child: string
  path: string
  text: string
  /** Ms: at most one change in this time. */
  every: number
}

export type TemplatesOptions<T extends ChildTemplate> = Omit<OutputContext, 'catalog'> & {
  catalog: { snapshot(): TemplateSource; changes(signal: AbortSignal): AsyncIterable<unknown> }
  templates: readonly T[]
  self: TemplateData['self']
  /** What a child that runs has now; undefined: it does not run. */
  read(template: T): Promise<string | undefined>
  /**
   * Has the child use the new text; false: it does not run, and gets it when it starts. Rejects when the old
   * one is still in use.
   */
  deliver(template: T, text: string): Promise<boolean>
  /** The child has the right text after all, since the members are as they were. */
  onRecovered?(template: T): void
  checkMs?: number
}

/** Files in children, made anew when members come, go or change. */
export const createTemplates = <T extends ChildTemplate>(options: TemplatesOptions<T>) => {
  const { templates, self, read, deliver, checkMs = 10_000, ...context } = options
  const { catalog, signal } = context
  const fills = new Map<T, Promise<TemplateRenderer>>()
  /** What a child has, or will have when it starts. */
  const given = new Map<T, string>()

  const refused = new Set<T>()

  const fill = async (template: T): Promise<string> => {
    const read = fills.get(template) ?? compileTemplate(template.text)
    fills.set(template, read)
    return (await read)(templateData(catalog.snapshot(), self))
  }

  const keep = (template: T): Promise<void> => {
    const update = async (): Promise<void> => {
      const text = await fill(template)
      // An agent that was restarted finds children that run with what its predecessor gave them.
      const before = given.get(template) ?? (await read(template))
      // A child that has not started yet gets it then.
      if (before === undefined) return
      given.set(template, before)
      if (text === before) {
        if (refused.delete(template)) options.onRecovered?.(template)
        return
      }
      refused.add(template)
      const isDelivered = await deliver(template, text)
      refused.delete(template)
      if (!isDelivered) return
      given.set(template, text)
      await pause(template.every, signal)
    }
    const name = `${template.path} of ${template.child}`
    return runOutputLoop(context, { name, checkMs, update })
  }

  return {
    /** The files of a child as they are now, for its start. */
    filesOf: async (child: string): Promise<{ template: T; text: string }[]> => {
      const own = templates.filter((template) => template.child === child)
      return Promise.all(
        own.map(async (template) => {
          const text = await fill(template)
          given.set(template, text)
          return { template, text }
        }),
      )
    },
    run: async (): Promise<void> => {
      await Promise.all(templates.map(keep))
    },
  }
}
