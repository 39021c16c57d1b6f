/** The tables and queries of the scan workloads. */

export interface ScanTable {
  readonly name: string;
  readonly rows: number;
  readonly definition: string;
  /** The values of a row, as expressions of its number `n` and of a hash `h` of that. */
  readonly values: string;
  /** Statements that run after the load. */
  readonly changes?: readonly string[];
  readonly queries: Readonly<Record<string, string>>;
}

/** Short rows that were written in key order, as in an analytic benchmark. */
export const SALES: ScanTable = {
  name: 'sales',
  rows: 2 ** 19,
  definition: `create table sales (id bigint primary key, item bigint not null, customer bigint not null, quantity
    decimal(15,2) not null, price decimal(15,2) not null, discount decimal(15,2) not null, tax decimal(15,2)
    not null, state char(1) not null, channel char(1) not null, shipped date not null, paid datetime not
    null, carrier varchar(10) collate utf8mb4_general_ci not null, note varchar(44) not null, extra json,
    key by_item (item)) charset utf8mb4 collate utf8mb4_bin`,
  values: `n, h % 20000, h % 49999, 1 + h % 50, (h % 9999991) / 100, (h % 11) / 100, (h % 9) / 100, elt(1 + h % 3,
    'A', 'N', 'R'), elt(1 + h div 7 % 2, 'F', 'O'), '2020-01-01' + interval h % 2557 day, '2020-01-01' +
    interval h % 200000000 second, elt(1 + h % 7, 'Post', 'Air', 'Rail', 'Ship', 'Truck', 'Bike', 'Drone'),
    md5(n), json_object('size', h % 13, 'colour', left(md5(n), 6))`,
  queries: {
    count: 'select count(*) from sales ignore index (by_item)',
    'filter and sum': `select sum(price * discount) from sales where shipped >= '2024-01-01' and shipped < '2025-01-01' and discount between 0.04 and 0.06 and quantity < 25`,
    'few groups': `select state, channel, sum(quantity), sum(price), sum(price * (1 - discount)), sum(price * (1 - discount) * (1 + tax)), avg(price), count(*)
    from sales where shipped < '2026-10-01' group by state, channel order by 1, 2`,
    'many groups': 'select count(*), max(n) from (select customer, sum(price) n from sales group by customer) t',
    'top 10': 'select id, price from sales order by price desc, id limit 10',
    like: `select count(*) from sales where note like '%ab%cd%'`,
    'case-insensitive in': `select count(*) from sales where carrier in ('post', 'rail')`,
    'date parts': 'select month(shipped) m, count(*) from sales group by m order by m',
    json: `select count(*) from sales where json_extract(extra, '$.size') > 6`,
    'index lookup': 'select count(*), sum(price) from sales force index (by_item) where item < 4000',
  },
};

const ALL_EVENTS = 'from events ignore index (by_seq, by_account)';

/** A table as an application has it: random keys, rows above 255 bytes, and many types and functions. */
export const EVENTS: ScanTable = {
  name: 'events',
  rows: 2 ** 18,
  definition: `create table events (tenant int not null, id char(32) not null, seq bigint unsigned not null, account
    int unsigned, kind enum('view','click','cart','pay','refund') not null, happened timestamp(3) not null
    default '2024-01-01', score double, amount decimal(36,18) not null, fee decimal(10,4), city varchar(40)
    collate utf8mb4_unicode_ci not null, email varchar(80) collate utf8mb4_general_ci not null, path
    varchar(200) not null, flags int not null, deleted datetime, body text, tags json, primary key (tenant,
    id), key by_seq (seq), key by_account (account, happened)) charset utf8mb4 collate utf8mb4_bin`,
  values: `h % 16, md5(n), n, if(h % 10 = 0, null, h % 5003), 1 + h div 3 % 5, '2024-01-01' + interval h % 60000000
    second + interval h % 1000 * 1000 microsecond, if(h % 17 = 0, null, h % 100003 * 0.015625), h % 9999991
    + h % 1000003 * 0.000000000001, if(h % 5 = 0, null, h % 99991 * 0.0001), elt(1 + h div 11 % 6, 'Zürich',
    'São Paulo', 'Oslo', '北京', 'Kraków', 'Lyon'), concat('User', h % 50021, '@', elt(1 + h % 3,
    'Example.com', 'example.org', 'example.net')), concat('/shop/', h % 97, '/item/', h % 10007, '?from=',
    left(md5(h), 8)), h div 13 % 256, if(h % 20 = 0, '2025-05-05', null), repeat(md5(h), 1 + h % 6),
    json_array(h % 7, h % 31, concat('t', h % 5))`,
  queries: {
    'case and coalesce': `select sum(case when kind = 'pay' then coalesce(fee, 0) else 0 end), sum(if(deleted is null, 1, 0)) ${ALL_EVENTS}`,
    'wide decimals': `select kind, sum(amount), max(amount) ${ALL_EVENTS} group by kind order by kind`,
    doubles: `select count(*), round(sum(score * 2)), min(score) ${ALL_EVENTS} where score > 100 and flags & 4 = 4`,
    'per day': `select count(*), max(n) from (select date(happened) d, count(*) n ${ALL_EVENTS} group by d) t`,
    date_format: `select date_format(happened, '%Y-%m') m, count(*) ${ALL_EVENTS} group by m order by m`,
    'date arithmetic': `select count(*) ${ALL_EVENTS} where happened + interval 30 day > '2025-06-01' and hour(happened) < 12`,
    'unicode groups': `select count(*) n ${ALL_EVENTS} group by city order by n`,
    'case-insensitive like': `select count(*) ${ALL_EVENTS} where email like '%7@example.com'`,
    'string functions': `select count(*) ${ALL_EVENTS} where substring_index(path, '/', 3) = '/shop/7' or char_length(body) > 180`,
    regexp: `select count(*) ${ALL_EVENTS} where path regexp '/item/[0-9]*77[?]'`,
    json_contains: `select count(*) ${ALL_EVENTS} where json_contains(tags, '3')`,
    'top by string': `select id ${ALL_EVENTS} order by email, id limit 20`,
    'newest first': `select id from events where flags = 255 and kind = 'refund' and tenant >= 0 order by tenant desc, id desc limit 1000`,
    'covering index': 'select count(*), max(happened) from events force index (by_account) where account > 100',
    'distinct accounts': `select count(distinct account) ${ALL_EVENTS}`,
    'checksum of rows': `select sum(crc32(concat_ws(',', id, seq, account, kind, fee, city, email, path, body))) ${ALL_EVENTS}`,
    'index lookup, string key': 'select count(*), sum(fee) from events force index (by_account) where account < 1000',
  },
};

const COUNTERS = Array.from({ length: 24 }, (_, i) => `c${i}`);
const ALL_MEMBERS = 'from members ignore index (by_name)';

/** A table after years of use: wide, partitioned, altered and updated. Its queries spend their time in functions. */
export const MEMBERS: ScanTable = {
  name: 'members',
  rows: 2 ** 17,
  definition: `create table members (id binary(16) not null, branch int not null, name varchar(60) collate
    utf8mb4_general_ci not null, address varchar(120) not null, roles set('read','write','audit','admin') not null,
    rights bit(12) not null, age tinyint unsigned, joined date not null, balance decimal(14,2) not null, profile
    json, ${COUNTERS.map((name) => `${name} int`).join(', ')}, primary key (id, branch), key by_name (name(6)))
    charset utf8mb4 collate utf8mb4_bin partition by hash (branch) partitions 5`,
  values: `unhex(md5(n)), h % 40, concat(left(md5(h), 5), elt(1 + h % 4, ' Müller', ' Žukauskas', ' Иванова', ' Ng')),
    concat(h % 300, elt(1 + h div 5 % 4, ' Große Straße, Köln', ' rue de l’Été, Nîmes', ' улица Мира, Омск',
    ' 中山路, 南京'), ', ', h % 99991), h div 3 % 16, h div 7 % 4096, if(h % 9 = 0, null, 18 + h % 70), '2010-01-01' +
    interval h % 5000 day, h % 999983 / 100, json_object('plan', elt(1 + h % 3, 'free', 'team', 'firm'), 'seats',
    h % 50, 'tags', json_array(h % 7, concat('t', h % 11))), ${COUNTERS.map((_, i) => `h div ${i + 1} % 1000`)}`,
  changes: [
    `alter table members add column tier int not null default 1, add column note varchar(20) default 'none'`,
    `update members set tier = 2 + c0 % 3, balance = balance + 1 where c1 < 250`,
    'delete from members where c2 < 50',
  ],
  queries: {
    'added columns': `select tier, count(note), sum(c23) ${ALL_MEMBERS} group by tier order by tier`,
    'ors of ands': `select count(*) ${ALL_MEMBERS} where ${COUNTERS.slice(0, 12)
      .map((name, i) => `(${name} < ${20 + i} and age > ${20 + 4 * i} and c${i + 12} > 300)`)
      .join(' or ')}`,
    'nested replace': `select count(*) ${ALL_MEMBERS} where replace(replace(replace(address, 'ß', 'ss'), 'ö', 'oe'), ', ', '/') = '7 Grosse Strasse/Koeln/7'`,
    'upper and left': `select count(*) ${ALL_MEMBERS} where left(upper(address), 9) = '17 УЛИЦА '`,
    'md5 and sha1': `select count(*) ${ALL_MEMBERS} where md5(address) < '1' or sha1(name) < '1'`,
    'set and bit': `select count(*) ${ALL_MEMBERS} where find_in_set('audit', roles) and rights & 5 = 5`,
    'bit filter': `select count(*) ${ALL_MEMBERS} where rights > 1000`,
    'prefix index': `select count(*), sum(balance) from members force index (by_name) where name like 'a%' or name like 'b%'`,
    'json modification': `select sum(json_length(json_remove(json_set(profile, '$.seats', c3, '$.seen', name), '$.tags[0]'))) ${ALL_MEMBERS}`,
    regexp_replace: `select sum(length(regexp_replace(address, '[0-9]+', '#'))) ${ALL_MEMBERS}`,
    'whole rows': `select * ${ALL_MEMBERS} where c5 < 100 order by id limit 13000, 5`,
    analyze: 'analyze table members',
  },
};

const BATCH_ROWS = 2 ** 14;

export function statementsToLoad({ name, rows, definition, values, changes = [] }: ScanTable): string[] {
  const numbers = (first: number): string =>
    `select ${first} + a.d * 256 + b.d n from digits a, digits b where a.d < 64 and a.d * 256 + b.d < ${rows - first}`;
  return [
    'create table if not exists digits (d bigint primary key)',
    `replace into digits values ${Array.from({ length: 256 }, (_, digit) => `(${digit})`)}`,
    definition,
    ...Array.from(
      { length: Math.ceil(rows / BATCH_ROWS) },
      (_, i) =>
        `insert into ${name} select ${values} from (select n, crc32(n) h from (${numbers(i * BATCH_ROWS)}) x) y`,
    ),
    ...changes,
    `analyze table ${name}`,
  ];
}
