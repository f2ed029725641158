extension PerformanceSamples {
    // What a PostgreSQL 15 with 300,000 orders of 50,000 users has printed. Cities and countries depend on each other, which
    // the planner does not know.

    public static let slowPlans = #"""
                                                      QUERY PLAN
        ------------------------------------------------------------
         Seq Scan on orders  (cost=0.00..8036.00 rows=1 width=8) (actual time=1.742..100.200 rows=20 loops=1)
           Filter: (status = 'refunded'::text)
           Rows Removed by Filter: 299980
         Planning Time: 0.452 ms
         Execution Time: 100.271 ms
        (5 rows)

                                                              QUERY PLAN
        ------------------------------------------------------------
         Sort  (cost=59189.90..59939.90 rows=300000 width=69) (actual time=1334.014..1457.216 rows=300000 loops=1)
           Sort Key: note
           Sort Method: external merge  Disk: 23208kB
           ->  Seq Scan on orders  (cost=0.00..7286.00 rows=300000 width=69) (actual time=0.008..102.693 rows=300000 loops=1)
         Planning Time: 0.541 ms
         Execution Time: 1516.555 ms
        (6 rows)

                                                               QUERY PLAN
        ------------------------------------------------------------
         Hash Join  (cost=1875.00..12585.57 rows=300000 width=22) (actual time=55.527..585.738 rows=300000 loops=1)
           Hash Cond: (o.user_id = u.id)
           ->  Seq Scan on orders o  (cost=0.00..7286.00 rows=300000 width=8) (actual time=0.086..85.122 rows=300000 loops=1)
           ->  Hash  (cost=957.00..957.00 rows=50000 width=22) (actual time=55.372..55.373 rows=50000 loops=1)
                 Buckets: 32768  Batches: 2  Memory Usage: 1634kB
                 ->  Seq Scan on users u  (cost=0.00..957.00 rows=50000 width=22) (actual time=0.005..7.570 rows=50000 loops=1)
         Planning Time: 0.621 ms
         Execution Time: 616.065 ms
        (8 rows)

                                                                 QUERY PLAN
        ------------------------------------------------------------
         Nested Loop  (cost=4.47..1737.68 rows=114 width=4) (actual time=0.021..60.488 rows=6000 loops=1)
           ->  Seq Scan on users u  (cost=0.00..1207.00 rows=19 width=4) (actual time=0.008..23.460 rows=1000 loops=1)
                 Filter: ((city = 'city 7'::text) AND (country = 'country 7'::text))
                 Rows Removed by Filter: 49000
           ->  Bitmap Heap Scan on orders o  (cost=4.47..27.87 rows=6 width=8) (actual time=0.019..0.035 rows=6 loops=1000)
                 Recheck Cond: (user_id = u.id)
                 Heap Blocks: exact=6000
                 ->  Bitmap Index Scan on orders_user  (cost=0.00..4.47 rows=6 width=0) (actual time=0.009..0.009 rows=6 loops=1000)
                       Index Cond: (user_id = u.id)
         Planning Time: 0.255 ms
         Execution Time: 60.753 ms
        (11 rows)

                                                        QUERY PLAN
        ------------------------------------------------------------
         Seq Scan on users  (cost=0.00..1457.00 rows=16833 width=4) (actual time=0.145..83.059 rows=50000 loops=1)
           Filter: ((lower(city) = 'city 7'::text) OR (lower(email) > 'a'::text))
         Planning Time: 0.056 ms
         Execution Time: 86.631 ms
        (4 rows)

                                                                   QUERY PLAN
        ------------------------------------------------------------
         Nested Loop  (cost=0.42..49132.00 rows=300000 width=22) (actual time=0.029..787.513 rows=300000 loops=1)
           ->  Seq Scan on users u  (cost=0.00..957.00 rows=50000 width=22) (actual time=0.008..5.690 rows=50000 loops=1)
           ->  Index Scan using orders_user on orders o  (cost=0.42..0.90 rows=6 width=8) (actual time=0.005..0.013 rows=6 loops=50000)
                 Index Cond: (user_id = u.id)
         Planning Time: 0.116 ms
         Execution Time: 806.312 ms
        (6 rows)
        """#

    public static let slowPlanFaults: [Fault] = [
        ("plan.discarding-scan", 3),
        ("plan.sort-on-disk", 12),
        ("plan.hash-on-disk", 25),
        ("plan.discarding-scan", 35),
        ("plan.misestimate", 35),
        ("plan.nested-loop", 57),
    ]

    public static let goodPlans = #"""
                                                                   QUERY PLAN
        ------------------------------------------------------------
         Limit  (cost=27.95..27.96 rows=6 width=17) (actual time=0.181..0.183 rows=6 loops=1)
           ->  Sort  (cost=27.95..27.96 rows=6 width=17) (actual time=0.180..0.181 rows=6 loops=1)
                 Sort Key: created_at DESC
                 Sort Method: quicksort  Memory: 25kB
                 ->  Bitmap Heap Scan on orders  (cost=4.47..27.87 rows=6 width=17) (actual time=0.034..0.142 rows=6 loops=1)
                       Recheck Cond: (user_id = 8)
                       Heap Blocks: exact=6
                       ->  Bitmap Index Scan on orders_user  (cost=0.00..4.47 rows=6 width=0) (actual time=0.025..0.025 rows=6 loops=1)
                             Index Cond: (user_id = 8)
         Planning Time: 0.454 ms
         Execution Time: 0.240 ms
        (11 rows)

                                                                       QUERY PLAN
        ------------------------------------------------------------
         Aggregate  (cost=3992.42..3992.43 rows=1 width=8) (actual time=48.813..48.815 rows=1 loops=1)
           ->  Index Scan using orders_created on orders  (cost=0.42..3783.86 rows=83422 width=0) (actual time=0.075..37.132 rows=82555 loops=1)
                 Index Cond: (created_at >= '2026-06-01 00:00:00+00'::timestamp with time zone)
                 Filter: (status = 'paid'::text)
                 Rows Removed by Filter: 6
         Planning Time: 0.122 ms
         Execution Time: 48.853 ms
        (7 rows)

                                                                                                 QUERY PLAN
        ------------------------------------------------------------
         Limit  (cost=7957.25..7957.28 rows=10 width=15) (actual time=317.033..322.930 rows=10 loops=1)
           ->  Sort  (cost=7957.25..7957.38 rows=50 width=15) (actual time=317.032..322.927 rows=10 loops=1)
                 Sort Key: (count(*)) DESC
                 Sort Method: top-N heapsort  Memory: 25kB
                 ->  Finalize GroupAggregate  (cost=7943.50..7956.17 rows=50 width=15) (actual time=316.906..322.873 rows=50 loops=1)
                       Group Key: u.city
                       ->  Gather Merge  (cost=7943.50..7955.17 rows=100 width=15) (actual time=316.892..322.833 rows=150 loops=1)
                             Workers Planned: 2
                             Workers Launched: 2
                             ->  Sort  (cost=6943.48..6943.61 rows=50 width=15) (actual time=284.825..284.832 rows=50 loops=3)
                                   Sort Key: u.city
                                   Sort Method: quicksort  Memory: 27kB
                                   Worker 0:  Sort Method: quicksort  Memory: 27kB
                                   Worker 1:  Sort Method: quicksort  Memory: 27kB
                                   ->  Partial HashAggregate  (cost=6941.57..6942.07 rows=50 width=15) (actual time=284.711..284.720 rows=50 loops=3)
                                         Group Key: u.city
                                         Batches: 1  Memory Usage: 24kB
                                         Worker 0:  Batches: 1  Memory Usage: 24kB
                                         Worker 1:  Batches: 1  Memory Usage: 24kB
                                         ->  Hash Join  (cost=1582.42..6316.57 rows=125000 width=7) (actual time=83.343..199.115 rows=100000 loops=3)
                                               Hash Cond: (o.user_id = u.id)
                                               ->  Parallel Index Only Scan using orders_user on orders o  (cost=0.42..4406.42 rows=125000 width=4) (actual time=0.043..34.799 rows=100000 loops=3)
                                                     Heap Fetches: 0
                                               ->  Hash  (cost=957.00..957.00 rows=50000 width=11) (actual time=82.807..82.808 rows=50000 loops=3)
                                                     Buckets: 65536  Batches: 1  Memory Usage: 2661kB
                                                     ->  Seq Scan on users u  (cost=0.00..957.00 rows=50000 width=11) (actual time=0.024..19.151 rows=50000 loops=3)
         Planning Time: 0.508 ms
         Execution Time: 323.332 ms
        (28 rows)

                                                                     QUERY PLAN
        ------------------------------------------------------------
         Limit  (cost=0.42..0.62 rows=5 width=86) (actual time=0.039..0.040 rows=5 loops=1)
           ->  Index Scan using orders_pkey on orders  (cost=0.42..12089.42 rows=300000 width=86) (actual time=0.038..0.039 rows=5 loops=1)
         Planning Time: 0.221 ms
         Execution Time: 0.051 ms
        (4 rows)

                                                                   QUERY PLAN
        ------------------------------------------------------------
         Nested Loop  (cost=13.70..155.69 rows=18 width=4) (actual time=0.030..0.232 rows=18 loops=1)
           ->  Bitmap Heap Scan on orders o  (cost=13.41..82.16 rows=18 width=8) (actual time=0.025..0.206 rows=18 loops=1)
                 Recheck Cond: (user_id = ANY ('{3,4,5}'::integer[]))
                 Heap Blocks: exact=18
                 ->  Bitmap Index Scan on orders_user  (cost=0.00..13.40 rows=18 width=0) (actual time=0.008..0.008 rows=18 loops=1)
                       Index Cond: (user_id = ANY ('{3,4,5}'::integer[]))
           ->  Index Only Scan using users_pkey on users u  (cost=0.29..4.09 rows=1 width=4) (actual time=0.001..0.001 rows=1 loops=18)
                 Index Cond: (id = o.user_id)
                 Heap Fetches: 0
         Planning Time: 0.195 ms
         Execution Time: 0.268 ms
        (11 rows)
        """#

    public static let planAsText = #"""
                                                           QUERY PLAN
        ------------------------------------------------------------
         Sort  (cost=1741.57..1741.86 rows=114 width=69) (actual rows=6000 loops=1)
           Sort Key: o.note
           Sort Method: external merge  Disk: 496kB
           ->  Nested Loop  (cost=4.47..1737.68 rows=114 width=69) (actual rows=6000 loops=1)
                 ->  Seq Scan on users u  (cost=0.00..1207.00 rows=19 width=4) (actual rows=1000 loops=1)
                       Filter: ((city = 'city 7'::text) AND (country = 'country 7'::text))
                       Rows Removed by Filter: 49000
                 ->  Bitmap Heap Scan on orders o  (cost=4.47..27.87 rows=6 width=73) (actual rows=6 loops=1000)
                       Recheck Cond: (user_id = u.id)
                       Heap Blocks: exact=6000
                       ->  Bitmap Index Scan on orders_user  (cost=0.00..4.47 rows=6 width=0) (actual rows=6 loops=1000)
                             Index Cond: (user_id = u.id)
        (12 rows)
        """#

    public static let planAsJSON = #"""
                                               QUERY PLAN
        ------------------------------------------------------------
         [                                                                                     +
           {                                                                                   +
             "Plan": {                                                                         +
               "Node Type": "Sort",                                                            +
               "Parallel Aware": false,                                                        +
               "Async Capable": false,                                                         +
               "Startup Cost": 1741.57,                                                        +
               "Total Cost": 1741.86,                                                          +
               "Plan Rows": 114,                                                               +
               "Plan Width": 69,                                                               +
               "Actual Rows": 6000,                                                            +
               "Actual Loops": 1,                                                              +
               "Sort Key": ["o.note"],                                                         +
               "Sort Method": "external merge",                                                +
               "Sort Space Used": 496,                                                         +
               "Sort Space Type": "Disk",                                                      +
               "Plans": [                                                                      +
                 {                                                                             +
                   "Node Type": "Nested Loop",                                                 +
                   "Parent Relationship": "Outer",                                             +
                   "Parallel Aware": false,                                                    +
                   "Async Capable": false,                                                     +
                   "Join Type": "Inner",                                                       +
                   "Startup Cost": 4.47,                                                       +
                   "Total Cost": 1737.68,                                                      +
                   "Plan Rows": 114,                                                           +
                   "Plan Width": 69,                                                           +
                   "Actual Rows": 6000,                                                        +
                   "Actual Loops": 1,                                                          +
                   "Inner Unique": false,                                                      +
                   "Plans": [                                                                  +
                     {                                                                         +
                       "Node Type": "Seq Scan",                                                +
                       "Parent Relationship": "Outer",                                         +
                       "Parallel Aware": false,                                                +
                       "Async Capable": false,                                                 +
                       "Relation Name": "users",                                               +
                       "Alias": "u",                                                           +
                       "Startup Cost": 0.00,                                                   +
                       "Total Cost": 1207.00,                                                  +
                       "Plan Rows": 19,                                                        +
                       "Plan Width": 4,                                                        +
                       "Actual Rows": 1000,                                                    +
                       "Actual Loops": 1,                                                      +
                       "Filter": "((city = 'city 7'::text) AND (country = 'country 7'::text))",+
                       "Rows Removed by Filter": 49000                                         +
                     },                                                                        +
                     {                                                                         +
                       "Node Type": "Bitmap Heap Scan",                                        +
                       "Parent Relationship": "Inner",                                         +
                       "Parallel Aware": false,                                                +
                       "Async Capable": false,                                                 +
                       "Relation Name": "orders",                                              +
                       "Alias": "o",                                                           +
                       "Startup Cost": 4.47,                                                   +
                       "Total Cost": 27.87,                                                    +
                       "Plan Rows": 6,                                                         +
                       "Plan Width": 73,                                                       +
                       "Actual Rows": 6,                                                       +
                       "Actual Loops": 1000,                                                   +
                       "Recheck Cond": "(user_id = u.id)",                                     +
                       "Rows Removed by Index Recheck": 0,                                     +
                       "Exact Heap Blocks": 6000,                                              +
                       "Lossy Heap Blocks": 0,                                                 +
                       "Plans": [                                                              +
                         {                                                                     +
                           "Node Type": "Bitmap Index Scan",                                   +
                           "Parent Relationship": "Outer",                                     +
                           "Parallel Aware": false,                                            +
                           "Async Capable": false,                                             +
                           "Index Name": "orders_user",                                        +
                           "Startup Cost": 0.00,                                               +
                           "Total Cost": 4.47,                                                 +
                           "Plan Rows": 6,                                                     +
                           "Plan Width": 0,                                                    +
                           "Actual Rows": 6,                                                   +
                           "Actual Loops": 1000,                                               +
                           "Index Cond": "(user_id = u.id)"                                    +
                         }                                                                     +
                       ]                                                                       +
                     }                                                                         +
                   ]                                                                           +
                 }                                                                             +
               ]                                                                               +
             },                                                                                +
             "Triggers": [                                                                     +
             ]                                                                                 +
           }                                                                                   +
         ]
        (1 row)
        """#

    public static let planAsYAML = #"""
                                            QUERY PLAN
        ------------------------------------------------------------
         - Plan:                                                                          +
             Node Type: "Sort"                                                            +
             Parallel Aware: false                                                        +
             Async Capable: false                                                         +
             Startup Cost: 1741.57                                                        +
             Total Cost: 1741.86                                                          +
             Plan Rows: 114                                                               +
             Plan Width: 69                                                               +
             Actual Rows: 6000                                                            +
             Actual Loops: 1                                                              +
             Sort Key:                                                                    +
               - "o.note"                                                                 +
             Sort Method: "external merge"                                                +
             Sort Space Used: 496                                                         +
             Sort Space Type: "Disk"                                                      +
             Plans:                                                                       +
               - Node Type: "Nested Loop"                                                 +
                 Parent Relationship: "Outer"                                             +
                 Parallel Aware: false                                                    +
                 Async Capable: false                                                     +
                 Join Type: "Inner"                                                       +
                 Startup Cost: 4.47                                                       +
                 Total Cost: 1737.68                                                      +
                 Plan Rows: 114                                                           +
                 Plan Width: 69                                                           +
                 Actual Rows: 6000                                                        +
                 Actual Loops: 1                                                          +
                 Inner Unique: false                                                      +
                 Plans:                                                                   +
                   - Node Type: "Seq Scan"                                                +
                     Parent Relationship: "Outer"                                         +
                     Parallel Aware: false                                                +
                     Async Capable: false                                                 +
                     Relation Name: "users"                                               +
                     Alias: "u"                                                           +
                     Startup Cost: 0.00                                                   +
                     Total Cost: 1207.00                                                  +
                     Plan Rows: 19                                                        +
                     Plan Width: 4                                                        +
                     Actual Rows: 1000                                                    +
                     Actual Loops: 1                                                      +
                     Filter: "((city = 'city 7'::text) AND (country = 'country 7'::text))"+
                     Rows Removed by Filter: 49000                                        +
                   - Node Type: "Bitmap Heap Scan"                                        +
                     Parent Relationship: "Inner"                                         +
                     Parallel Aware: false                                                +
                     Async Capable: false                                                 +
                     Relation Name: "orders"                                              +
                     Alias: "o"                                                           +
                     Startup Cost: 4.47                                                   +
                     Total Cost: 27.87                                                    +
                     Plan Rows: 6                                                         +
                     Plan Width: 73                                                       +
                     Actual Rows: 6                                                       +
                     Actual Loops: 1000                                                   +
                     Recheck Cond: "(user_id = u.id)"                                     +
                     Rows Removed by Index Recheck: 0                                     +
                     Exact Heap Blocks: 6000                                              +
                     Lossy Heap Blocks: 0                                                 +
                     Plans:                                                               +
                       - Node Type: "Bitmap Index Scan"                                   +
                         Parent Relationship: "Outer"                                     +
                         Parallel Aware: false                                            +
                         Async Capable: false                                             +
                         Index Name: "orders_user"                                        +
                         Startup Cost: 0.00                                               +
                         Total Cost: 4.47                                                 +
                         Plan Rows: 6                                                     +
                         Plan Width: 0                                                    +
                         Actual Rows: 6                                                   +
                         Actual Loops: 1000                                               +
                         Index Cond: "(user_id = u.id)"                                   +
           Triggers:
        (1 row)
        """#
}
