/** Whether tests run in their long form, as they do in `npm run test:soak`. CI runs the short form. */
export const isSoak: boolean = process.env.TEST_ROUNDS === 'all'
