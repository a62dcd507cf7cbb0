/** One point of a curve: a virtual second, and the value in it. */
export type Point = readonly [second: number, value: number]

/** Most points of a curve. A longer run has fewer points a minute, not more memory. */
const POINTS_MAX = 2_048

/**
 * A value over time, one for each second. When there are too many, each two neighbours become one point
 * with their mean.
 */
export class Curve {
  private kept: Point[] = []
  /** How many seconds a point stands for. */
  private each = 1
  private sum = 0
  private count = 0

  add(second: number, value: number): void {
    this.sum += value
    if (++this.count < this.each) return
    this.kept.push([second, this.sum / this.count])
    this.sum = this.count = 0
    if (this.kept.length < POINTS_MAX) return
    this.kept = this.kept
      .filter((_, i) => i % 2 === 1)
      .map(([at, later], i) => [at, (later + this.kept[2 * i][1]) / 2])
    this.each *= 2
  }

  get points(): readonly Point[] {
    return this.kept
  }
}
