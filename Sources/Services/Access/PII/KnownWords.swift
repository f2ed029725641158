/// Words that say what the number behind them is, in the languages of those who fill in forms.
enum KnownWord: UInt8, Sendable {
    case phone = 1
    case socialSecurity, passport, birth, card, version, month
    /// `license` alone is most often one of software.
    case license, driver, driverLicense
    case secret
    /// No top-level domain, but the end of a file's or a unit's name.
    case fileSuffix

    /// The first eight bytes of a word in lower case, as one number.
    struct Key: Hashable {
        static let bytes = 8
        private(set) var packed: UInt64 = 0
        private var count = 0

        mutating func append(_ letter: UInt8) {
            guard count < Self.bytes else { return }
            packed = packed << 8 | UInt64(letter | 32)
            count += 1
        }
    }

    private static let words: [(KnownWord, String)] = [
        (.phone, "phone phones telephone tel cell cellphone mobile fax call callback sms whatsapp"),
        (.phone, "telefon telefonnummer rufnummer handy mobil téléphone portable teléfono telefono móvil"),
        (.socialSecurity, "ssn social"),
        (.passport, "passport passports reisepass passnummer passeport pasaporte passaporto"),
        (.license, "license licence permit"),
        (.driver, "driver drivers driving"),
        (.secret, "secret"),
        (.driverLicense, "führerschein fuehrerschein conduire conducir"),
        (.birth, "birth born birthday birthdate dob geboren geb geburtsdatum geburtstag"),
        (.birth, "né née naissance nacido nacida nacimiento"),
        (.card, "card cards visa mastercard maestro amex pan kreditkarte"),
        (.version, "version versions ver v release releases build firmware tag section oid"),
        (.month, "january february march april may june july august september october november december"),
        (.month, "jan feb mar apr jun jul aug sep sept oct nov dec"),
        (.month, "januar februar märz mai juni juli oktober dezember"),
        (.month, "janvier février mars avril juin juillet août septembre octobre novembre décembre"),
        (.fileSuffix, "service socket timer mount slice png jpg jpeg gif svg webp css json yaml yml txt lock"),
    ]

    struct Entry {
        /// 0 for none.
        var key: UInt64 = 0
        var word: UInt8 = 0
    }

    /// Open addressing: a key is in the first free place behind its own.
    static let table: [Entry] = {
        var table = [Entry](repeating: Entry(), count: 512)
        for (word, spellings) in words {
            for spelling in spellings.split(separator: " ") {
                var key = Key()
                for letter in spelling.utf8 { key.append(letter) }
                var place = place(of: key.packed)
                while table[place].key != 0, table[place].key != key.packed { place = (place + 1) % table.count }
                table[place] = Entry(key: key.packed, word: word.rawValue)
            }
        }
        return table
    }()

    private static func place(of key: UInt64) -> Int { Int((key &* 0x9E37_79B9_7F4A_7C15) >> 55) }

    /// - Parameter table: ``table``, which whoever looks up much has at hand.
    init?(_ key: Key, in table: UnsafeBufferPointer<Entry>) {
        var place = Self.place(of: key.packed)
        while table[place].key != 0 {
            if table[place].key == key.packed {
                self.init(rawValue: table[place].word)
                return
            }
            place = (place + 1) % table.count
        }
        return nil
    }
}
