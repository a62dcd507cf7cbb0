import type { ComponentChildren } from 'preact'

interface TableProps {
  readonly caption: ComponentChildren
  readonly columns: readonly string[]
  /** Whether a narrow screen wraps the cells of each row instead. */
  readonly isStacked?: boolean
  readonly children: ComponentChildren
}

/** A table that scrolls sideways on a narrow screen. */
export function Table({ caption, columns, isStacked, children }: TableProps) {
  return (
    <div class="scroll">
      <table class={isStacked ? 'failures' : undefined}>
        <caption>{caption}</caption>
        <thead>
          <tr>
            {columns.map((title) => (
              <th scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  )
}
