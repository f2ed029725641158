import Testing

@testable import ClusterState

struct AppendOnlyArrayTests {
    @Test("copies that append in any order keep their own elements")
    func copiesStayIndependent() {
        var copies = [(array: AppendOnlyArray<String>(firstCapacity: 4), expected: [String]())]
        for number in 0..<300 {
            var copy = copies[number % 3 == 0 ? number / 2 : number]
            let elements = (0..<number % 7).map { "element \($0) of the copy \(number)" }
            copy.array.append(contentsOf: elements[...])
            copy.array.append("\(number)")
            copy.expected += elements + ["\(number)"]
            copies.append(copy)
        }
        for copy in copies { #expect(Array(copy.array) == copy.expected) }
    }
}
