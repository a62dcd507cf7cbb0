import { useEffect } from 'preact/hooks'

/** Pause between questions of a page that is hidden: its title must stay true. */
const HIDDEN_MS = 10_000

/**
 * Calls `look` again and again, each time as long after it has ended as it says, and at once when the page is
 * shown again. While the page is hidden only those go on that the title is made of.
 */
export function useRepeated(look: () => Promise<number>, isForTitle: boolean = false): void {
  useEffect(() => {
    let [isOver, isLooking, timer] = [false, false, 0]
    const again = async (): Promise<void> => {
      clearTimeout(timer)
      if (isLooking || (document.hidden && !isForTitle)) return
      isLooking = true
      const waitMs = await look()
      isLooking = false
      if (!isOver) timer = setTimeout(() => void again(), document.hidden ? HIDDEN_MS : waitMs)
    }
    const shown = (): void => void (document.hidden || again())
    document.addEventListener('visibilitychange', shown)
    void again()
    return () => {
      isOver = true
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', shown)
    }
  }, [])
}
