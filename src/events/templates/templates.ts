import { type OutputContext, runOutputLoop } from '../../cluster/outputs/output.ts'
import { compileTemplate, type TemplateRenderer } from '../../lib/template.ts'
import { pause } from '../../lib/time.ts'
import { type TemplateData, type TemplateSource, templateData } from './template-data.ts'

/** A file in a child that is rendered from the catalog. */
export type ChildTemplate = {
  child: string
  path: string
  text: string
  /** The minimum time between two changes, in milliseconds. */
  every: number
}

type TemplatesOptions<T extends ChildTemplate> = Omit<OutputContext, 'catalog'> & {
  catalog: { snapshot(): TemplateSource; changes(signal: AbortSignal): AsyncIterable<unknown> }
  templates: readonly T[]
  self: TemplateData['self']
  /** Reads the file from the child; undefined if the child is not running. */
  read(template: T): Promise<string | undefined>
  /**
   * Makes the child use the new text. Resolves to false if the child is not running, and will get the
   * text when it starts. Rejects if the old text is still in use.
   */
  deliver(template: T, text: string): Promise<boolean>
  /** After a failed delivery, the members changed back, so the child's text is current again. */
  onRecovered?(template: T): void
  checkMs?: number
}

/** Renders files in children, and again when members join, leave or change. */
export const createTemplates = <T extends ChildTemplate>(options: TemplatesOptions<T>) => {
  const { templates, self, read, deliver, checkMs = 10_000, ...context } = options
  const { catalog, signal } = context
  const renderers = new Map<T, Promise<TemplateRenderer>>()
  /** The text that each child has, or will have when it starts. */
  const delivered = new Map<T, string>()

  const failed = new Set<T>()

  const render = async (template: T): Promise<string> => {
    const renderer = renderers.get(template) ?? compileTemplate(template.text)
    renderers.set(template, renderer)
    return (await renderer)(templateData(catalog.snapshot(), self))
  }

  const keepUpdated = (template: T): Promise<void> => {
    const update = async (): Promise<void> => {
      const text = await render(template)
      // After an agent restart, running children have the text from the previous agent.
      const current = delivered.get(template) ?? (await read(template))
      // A child that is not running gets the text when it starts.
      if (current === undefined) return
      delivered.set(template, current)
      if (text === current) {
        if (failed.delete(template)) options.onRecovered?.(template)
        return
      }
      failed.add(template)
      const isDelivered = await deliver(template, text)
      failed.delete(template)
      if (!isDelivered) return
      delivered.set(template, text)
      await pause(template.every, signal)
    }
    const name = `${template.path} of ${template.child}`
    return runOutputLoop(context, { name, checkMs, update })
  }

  return {
    /** Renders the files of a child that is about to start. */
    renderFiles: async (child: string): Promise<{ template: T; text: string }[]> => {
      const childTemplates = templates.filter((template) => template.child === child)
      return Promise.all(
        childTemplates.map(async (template) => {
          const text = await render(template)
          delivered.set(template, text)
          return { template, text }
        }),
      )
    },
    run: async (): Promise<void> => {
      await Promise.all(templates.map(keepUpdated))
    },
  }
}
