/** Returns the SQL that replaces an entity table by one with a partition for each of `types`, and a default partition. */
export function partitionByType(table: string, types: readonly string[]): string {
  const partitions = types.map((type) => {
    return `create table ${table}_${type} partition of ${table} for values in ('${type}');`
  })
  return `alter table ${table} rename to model;
    create table ${table} (like model including all) partition by list (type);
    ${partitions.join('')}
    create table ${table}_others partition of ${table} default;
    insert into ${table} select * from model;
    drop table model`
}
