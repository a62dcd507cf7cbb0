import { DataTypes, Sequelize } from 'sequelize'
import { INDEX, probe } from './kit.js'

const db = new Sequelize(process.env.DATABASE_URL, { logging: false })
const User = db.define(`user${INDEX}`, { name: DataTypes.TEXT })
await db.sync()
const insert = (transaction) => User.create({ name: 'ann' }, { transaction })
probe(async () => (await db.transaction(insert)).name)
