export const up = (db) => db.schema.createTable('users', (table) => table.text('name'))
export const down = (db) => db.schema.dropTable('users')
