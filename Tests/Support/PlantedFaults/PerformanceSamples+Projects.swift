extension PerformanceSamples {
    public static let neglected: PlantedProject = {
        var project = PlantedProject(["db/schema.sql": schema])
        func add(_ name: String, _ text: String, _ faults: [Fault]) {
            project.files[name] = text
            project.planted.formUnion(faults.map { Planted($0.rule, name, $0.line) })
        }
        let (requests, queries) = (accessLog(isHealthy: false), queryLog(isHealthy: false))
        add("logs/access.log", requests.text, requests.faults)
        add("logs/postgresql.log", queries.text, queries.faults)
        add("plans/orders.txt", slowPlans, slowPlanFaults)
        add("db/queries.sql", slowQueries, slowQueryFaults)
        add("app/orders.py", slowProgram, [("sql.no-where", 5), ("sql.leading-wildcard", 9)])
        add("app.folded", slowProfile, [("profile.hot-function", 2), ("profile.overhead", 3)])
        return project
    }()

    public static let healthy = PlantedProject([
        "logs/access.log": accessLog(isHealthy: true).text, "logs/postgresql.log": queryLog(isHealthy: true).text,
        "plans/orders.txt": goodPlans, "db/schema.sql": schema, "db/queries.sql": goodQueries,
        "app/orders.py": goodProgram, "app.folded": goodProfile,
    ])
}
