/** Declares checks, a foreign key and an exclusion constraint, and violates each. */
import { ConstraintError, op, open } from '@tessera/kv';

const db = await open(':memory:');
const guests = await db.table({
  name: 'guests',
  columns: { id: 'text', credit: 'int' },
  primaryKey: 'id',
  checks: { noOverdraft: { credit: op.gte(0) } },
});
const stays = await db.table({
  name: 'stays',
  columns: { id: 'int', guestId: 'text', room: 'int', arrival: 'date', departure: 'date' },
  primaryKey: 'id',
  generated: { id: 'increment' },
  checks: { oneNight: { arrival: op.lt(op.column('departure')) } },
  references: { guest: { columns: ['guestId'], table: 'guests', onDelete: 'cascade' } },
  exclusions: { roomIsFree: { equal: ['room'], range: ['arrival', 'departure'] } },
});

await guests.insert({ id: 'ada', credit: 100 });
await stays.insert({ guestId: 'ada', room: 7, arrival: '2027-05-01', departure: '2027-05-04' });

const violations = [
  () => guests.patch('ada', { credit: op.increment(-150) }),
  () => stays.insert({ guestId: 'bob', room: 8, arrival: '2027-05-01', departure: '2027-05-02' }),
  () => stays.insert({ guestId: 'ada', room: 7, arrival: '2027-05-03', departure: '2027-05-05' }),
];
for (const write of violations) {
  await write().catch((error) => {
    if (!(error instanceof ConstraintError)) throw error;
    console.log(error.constraint); // noOverdraft, guest, roomIsFree
  });
}

await guests.delete('ada');
console.log(await stays.count()); // 0
await db.close();
