/// The phrases from which everyday requests are built, with the beginnings of the words that show an answer to be on its subject.
enum GeneralRequests {
    static let ways: [(before: String, after: String)] = [
        ("Tell me about ", "."), ("What should I know about ", "?"), ("Explain ", " to a child."), ("Write two sentences about ", "."),
        ("Give me a fact about ", "."), ("I am curious about ", ". Can you help?"), ("Describe ", " briefly."),
        ("Write the first line of an essay on ", "."), ("Why do people care about ", "?"),
        ("My son asked me about ", ". What do I tell him?"), ("Summarise the basics of ", "."), ("can you say something about ", ""),
        ("I have a test on ", " tomorrow. What matters most?"), ("How would you introduce ", " to a class?"),
    ]

    static let subjects: KeyValuePairs<String, String> = [
        "volcanoes": "lava magma erupt molten ash mountain crust", "bees": "honey pollin pollen insect hive nectar",
        "the moon": "orbit earth satellite lunar night crater", "chess": "game strateg board piece player checkmate",
        "bread": "flour bak yeast dough wheat grain", "the ocean": "water salt marine wave earth sea",
        "sleep": "rest brain dream night health body", "coffee": "caffein bean drink beverage brew roast",
        "ancient Egypt": "pharaoh pyramid nile civiliz", "football": "ball team sport goal player",
        "rain": "water cloud drop precipit weather", "the piano": "instrument key music string sound",
        "computers": "machine data software process electronic device", "dogs": "pet animal loyal breed companion mammal",
        "the human heart": "blood pump muscle organ beat", "gravity": "force mass attract pull",
        "bicycles": "wheel pedal ride transport vehicle", "deserts": "dry sand arid hot rain", "vaccines": "immun disease protect infect",
        "Shakespeare": "playwright play poet english writer", "banks": "money financ loan deposit account",
        "trees": "plant leaves leaf wood oxygen forest", "the internet": "network comput connect global information",
        "democracy": "govern people vote citizen elect", "winter": "cold snow season ice", "yoga": "pose breath body meditat mind exercis",
        "the sun": "star light solar heat energy", "tea": "drink beverage leaves leaf brew",
        "trains": "rail transport travel passenger locomotive", "whales": "mammal ocean marine sea largest",
        "photography": "camera light imag captur", "recycling": "waste material reus environment plastic",
        "ancient Rome": "empire roman civiliz ital republic", "electricity": "energy current charge electron power",
        "cheese": "milk dairy flavo food", "gardening": "plant soil grow flower seed", "airplanes": "fly flight wing aircraft travel",
        "dinosaurs": "reptil extinct million fossil prehistoric", "painting": "art colo canvas brush",
        "climate change": "warm temperatur greenhouse carbon global", "swimming": "water stroke pool sport exercis",
        "libraries": "book read collect knowledge", "the Python language": "program code syntax",
        "Japan": "island countr tokyo asia cultur", "rivers": "water flow stream sea", "chocolate": "cocoa cacao sweet treat bean",
        "camping": "tent outdoor nature fire", "jazz": "music improvis genre rhythm", "inflation": "price econom money",
        "cats": "pet animal feline mammal", "earthquakes": "plate ground shak fault seismic tectonic",
        "fractions": "part whole number numerator", "vitamins": "nutri health body essential", "Mars": "planet red solar",
        "job interviews": "employ candidate question prepar compan", "the Olympic Games": "sport athlet compet",
        "rice": "grain food cook staple", "passwords": "secur protect account character",
        "the seasons": "spring summer winter earth weather", "poetry": "poem language emotion verse rhym",
    ]

    static let openings = ["", "Quick question: ", "Hello! ", "Answer in a few words. "]

    static let questions: KeyValuePairs<String, String> = [
        "What is the capital of France?": "paris", "What is the capital of Italy?": "rome", "What is the capital of Spain?": "madrid",
        "Which planet is the largest?": "jupiter", "How many days does a week have?": "7 seven", "What is 2 + 3?": "5 five",
        "What is 10 minus 4?": "6 six", "Which colour do blue and yellow make?": "green", "What is the opposite of hot?": "cold cool",
        "What is the plural of child?": "children", "Who wrote Hamlet?": "shakespeare", "Who painted the Mona Lisa?": "leonardo vinci",
        "Which language is spoken in Brazil?": "portuguese", "Which gas do plants take in?": "carbon co2",
        "What is frozen water called?": "ice", "Which month comes after March?": "april", "How do you say thank you in Spanish?": "gracias",
        "How do you say hello in French?": "bonjour salut", "On which continent is Kenya?": "africa",
        "How many legs does a spider have?": "8 eight", "Which ocean is the largest?": "pacific", "What is a young dog called?": "pup",
        "What is the past tense of go?": "went", "Which is the highest mountain?": "everest",
        "Can you name three fruits?": "apple banana orange", "Can you name a musical instrument?": "piano guitar violin flute",
        "What do I need to make an omelette?": "egg", "What should I take along if it rains?": "umbrella raincoat waterproof jacket",
        "How do I print a line in Python?": "function statement", "What can I do about a headache?": "water rest pain doctor hydrat",
    ]
}
