// Command projection keeps account balances in memory and in PostgreSQL, in four partitions. Start it as often as you
// like, with DATABASE_URL and COORDSVC_SERVER set. schema.sql has its tables.
//
// A successor loads its partition while the old owner still works. It then takes the fence, and catches up with what
// that owner wrote meanwhile. So each event counts once, even if an owner freezes and wakes up later.
package main
